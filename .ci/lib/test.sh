# shellcheck shell=bash
# What the tests of infra/ and docs/ share. Sets $tessera from the first argument and goes to the repository's root.

[ -x "${1:-}" ] || { echo "usage: $0 path/to/tessera" >&2; exit 2; }
tessera=$(realpath "$1")
script=$(realpath "$0")
cd "$(dirname "$script")/.." || exit
source .ci/lib/tools.sh
# No test may reach an installation of the user.
unset DATABASE_URL "${!TESSERA_@}"
# By default a control plane gives its database under two seconds, which a busy machine exceeds.
export TESSERA_DATABASE_TIMEOUT_MS=20000

# Creates $folder. At the end, background jobs are stopped and, after a failure, its logs are shown.
begin() {
    folder=$(mktemp -d)
    trap finish EXIT
}

finish() {
    local status=$?
    jobs -pr | xargs -r kill || true
    wait
    [ "$status" -eq 0 ] || find "$folder" -maxdepth 1 -name '*.log' -exec tail -v -n 25 {} +
    rm -rf --one-file-system "$folder"
}

passed() { echo "passed after $SECONDS s: $*"; }

wait_seconds=120

wait_until() {
    local deadline=$((SECONDS + wait_seconds))
    until "$@" >"$folder/waiting.log" 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || fail "not true after $wait_seconds s: $*"
        sleep 0.2
    done
}

# usage: prints TEXT COMMAND...
prints() {
    local output
    output=$("${@:2}") && [[ $output == *"$1"* ]] && return
    echo "expected \"$1\" from ${*:2}, got: $output" >&2
    return 1
}

# usage: fails_with TEXT COMMAND...
fails_with() {
    local output
    if output=$("${@:2}" 2>&1); then fail "did not fail: ${*:2}"; fi
    [[ $output == *"$1"* ]] || fail "expected \"$1\" from ${*:2}, got: $output"
}

# usage: start_dev [OPTION...]
# shellcheck disable=SC2120  # most tests need no option
start_dev() {
    # If a port is in use, dev takes the next free one.
    "$tessera" dev --ephemeral --mqtt-port 18850 --api-port 17850 --ready-file "$folder/ready.json" "$@" >"$folder/dev.log" 2>&1 &
    wait_until test -s "$folder/ready.json"
}

ready() { jq -er "$1" "$folder/ready.json"; }
