/* SPDX-License-Identifier: BSD-3-Clause */
/* This function is not in json.c, so that programs without a log can write JSON without linking libqb. */
#include "common/control/json.h"
#include "common/log/condition.h"

json_t *q_json_conditions(void)
{
    json_t *array = json_array();
    const struct condition *condition;

    for (size_t i = 0; (condition = condition_at(i)) != NULL; i++) {
        json_t *object = json_object();

        q_json_set_text(&object, "code", condition_code_name(condition->code));
        q_json_set_text(&object, "severity", condition->severity);
        q_json_set(&object, "since", q_json_time(condition->since_ms));
        q_json_set_text(&object, "text", condition->text);
        q_json_append(&array, object);
    }
    return array;
}
