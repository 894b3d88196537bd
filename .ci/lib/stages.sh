# shellcheck shell=bash
# Runs the further stages of .ci/run, and prints the time of each.

work=$(mktemp -d)
background=
trap 'rm -rf "$work"; [ -z "$background" ] || kill -- "-$background" 2>/dev/null' EXIT

# usage: stage NAME COMMAND...
stage() {
    echo "── $1"
    local TIMEFORMAT="%0R s, of the processor %0U + %0S s: $1"
    { time "${@:2}" 2>&3; } 3>&2 2>>"$work/times"
    echo "── $(tail -n 1 "$work/times")"
}

# usage: start COMMAND...
# Runs stages with only the processor time that others leave unused. `finish` waits for them, and prints their output.
start() {
    set -m
    (
        renice -n 19 -p "$BASHPID" >/dev/null
        "$@"
    ) >"$work/output" 2>&1 </dev/null &
    background=$!
    set +m
}

finish() {
    local status=0
    wait "$background" || status=$?
    background=
    cat "$work/output"
    return "$status"
}

print_times() {
    [ -s "$work/times" ] || return 0
    echo "── the further stages, the longest first"
    sort -rn "$work/times"
}
