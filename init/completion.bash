# SPDX-License-Identifier: BSD-3-Clause
# Bash completion for quorate and the daemons' tools, installed under the name of each. Commands and options are read from the program's
# --help, so they cannot get out of date.
# shellcheck shell=bash

_quorate_words() {
    local program=$1 word=$2 previous=$3

    # Bash splits "--format=json" at the equals sign.
    if [[ $previous == --format || $previous == = && ${COMP_WORDS[COMP_CWORD - 2]} == --format ]]; then
        echo text json
    elif [[ $word == -* ]]; then
        "$program" --help | grep -o -e '--[a-z][a-z-]*' | sort -u
    elif [[ ${program##*/} != quorate ]]; then
        return
    elif [[ $previous == can-stop ]]; then
        sed -n 's/^[[:space:]]*name:[[:space:]]*//p' /etc/corosync/corosync.conf
    else
        local commands typed
        commands=$("$program" --help | sed -n 's/^  \([a-z][a-z-]*\).*/\1/p')
        for typed in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
            grep -qxF -e "$typed" <<<"$commands" && return
        done
        echo "$commands"
    fi
}

_quorate() {
    mapfile -t COMPREPLY < <(compgen -W "$(_quorate_words "$@" 2>/dev/null)" -- "${2#=}")
}

if [[ ${BASH_SOURCE[0]##*/} == quorate ]]; then
    complete -F _quorate quorate
else
    complete -o default -F _quorate "${BASH_SOURCE[0]##*/}"
fi
