# SPDX-License-Identifier: BSD-3-Clause
# Bash completion for quorate and the daemons' tools, installed under the name of each. Commands and options are read from the program's
# --help, so they cannot get out of date.
# shellcheck shell=bash

_quorate_words() {
    local program=$1 word=$2 previous=$3 commands='' command='' typed

    if [[ ${program##*/} == quorate ]]; then
        commands=$("$program" --help | sed -n 's/^  \([a-z][a-z-]*\).*/\1/p')
        for typed in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
            command=$(grep -xF -e "$typed" <<<"$commands") && break
        done
    fi

    # Bash splits "--format=json" at the equals sign.
    if [[ $previous == --format || $previous == = && ${COMP_WORDS[COMP_CWORD - 2]} == --format ]]; then
        echo text json
    elif [[ $word == -* && -n $commands ]]; then
        "$program" help "${command:-status}" | grep -o -e '^  --[a-z-]*'
        [[ -n $command ]] || echo --version
    elif [[ $word == -* ]]; then
        "$program" --help | grep -o -e '--[a-z][a-z-]*' | sort -u
    elif [[ $previous == can-stop ]]; then
        echo arbiter
        sed -n 's/^[[:space:]]*name:[[:space:]]*//p' /etc/corosync/corosync.conf
    elif [[ -z $command || $previous == help ]]; then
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
