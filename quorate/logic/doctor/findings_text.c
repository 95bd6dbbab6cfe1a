/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the findings as text, for quorate doctor. */
#include <string.h>

#include "common/base/text.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/words/events.h"

void findings_put(const struct finding *finding, bool colour, struct q_buf *out)
{
    static const struct {
        const char *label, *colour;
    } looks[] = {[SEVERITY_GOOD] = {"SILENCED ", "0"},
                 [SEVERITY_ADVICE] = {"ADVICE   ", "1"},
                 [SEVERITY_WARNING] = {"WARNING  ", "1;33"},
                 [SEVERITY_PROBLEM] = {"PROBLEM  ", "1;31"}};

    if (colour)
        text_append(out, "\033[%sm", looks[finding_rank(finding)].colour);
    words_wrap(out, looks[finding_rank(finding)].label, finding->what);
    if (colour)
        text_append(out, "\033[0m");
    if (finding->evidence[0] != '\0')
        words_wrap(out, "  seen   ", finding->evidence);
    words_wrap(out, "  do     ", finding->remedy.text);
    words_wrap(out, "  check  ", finding_id(finding).text);
}

/*
 * Says since when losses of quorum have been recorded, unless that covers the last day. The reader might
 * otherwise conclude that there were no earlier losses.
 */
static void put_recording(const struct facts *facts, struct q_buf *out)
{
    char text[256] = "";
    int64_t since_ms;

    if (facts->history == NULL || !facts_is_node(facts) || facts->core.state == SOURCE_DENIED)
        return;
    since_ms = events_known_since_ms(facts->history);
    if (since_ms == 0) {
        SAY(text, "Recent losses of quorum are unknown, because nothing records them on this node. To record "
                  "them, run `systemctl enable --now quorate`.");
    } else if (since_ms / 1000 > facts->now - DAY_S) {
        SAY(text, "Every loss of quorum since %s is recorded. Whether there were others before is unknown.",
            words_time(since_ms / 1000).second);
    } else {
        return;
    }
    text_append(out, "\n");
    words_wrap(out, "", text);
}

static void put_names(const char *label, const struct word_list *names, struct q_buf *out)
{
    if (names->count == 0)
        return;
    text_append(out, "\n");
    words_wrap(out, label, words_list(names, "and").text);
}

/* While there is a problem, advice is listed only by name, so that the problem does not scroll away. */
void findings_put_all(const struct facts *facts, const struct findings *findings, bool colour,
                      struct q_buf *out)
{
    bool is_emergency = findings_worst(findings) == SEVERITY_PROBLEM;
    struct word_list silenced = {0}, surplus = {0}, advice = {0};

    if (findings->problems == 0)
        text_append(out, "\nNo problems found.\n");
    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->list[i];

        if (finding->silenced) {
            words_list_add(&silenced, finding_id(finding).text);
        } else if (is_emergency && finding->severity == SEVERITY_ADVICE) {
            words_list_add(&advice, finding->name);
        } else if (findings_is_surplus(findings, i)) {
            words_list_add(&surplus, finding_id(finding).text);
        } else {
            text_append(out, "\n");
            if (i == findings->problems) {
                char text[128] = "";

                SAY(text, "The rest is advice. To accept a point, run `quorate silence CHECK`.");
                words_wrap(out, "", text);
                text_append(out, "\n");
            }
            findings_put(finding, colour, out);
        }
    }
    put_names("Likewise: ", &surplus, out);
    put_names("Advice that can wait: ", &advice, out);
    put_names("Silenced: ", &silenced, out);
    if (!is_emergency)
        put_recording(facts, out);
}
