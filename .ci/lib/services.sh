# shellcheck shell=bash
# namespaces.sh for tests that start the services of the package as their units say, but without systemd.

# shellcheck source=.ci/lib/namespaces.sh
source "$(dirname "$0")/lib/namespaces.sh"
services=()

# Builds the packages into $folder/out, and unpacks the Debian package into $root.
unpack_package() {
    root=$folder/root
    units=$root/usr/lib/systemd/system
    infra/packages/build "$tessera" "$folder/out"
    dpkg-deb --extract "$folder"/out/*.deb "$root"
}

# Prints the values of a setting in a unit.
setting() { sed -n "s/^$2=-\?//p" "$units/$1.service"; }

# Starts it on the host "machine". Returns when the service has said that it is ready.
start_service() {
    socat -u "UNIX-RECV:/run/$1.notify" STDOUT >"$folder/$1.notified" &
    wait_until test -S "/run/$1.notify"
    mkdir -p "$root/var/lib/$(setting "$1" StateDirectory)"
    (
        local command variables
        variables=$root$(setting "$1" EnvironmentFile)
        # shellcheck source=/dev/null
        [ ! -e "$variables" ] || source "$variables"
        # For systemd, a variable that is not set is empty.
        set +u
        eval "command=($(setting "$1" ExecStart))"
        exec_in machine "$root" "NOTIFY_SOCKET=/run/$1.notify" "DATABASE_URL=${DATABASE_URL:-}" "${command[@]}"
    ) >"$folder/$1.log" 2>&1 &
    services+=($!)
    wait_until grep -q READY=1 "$folder/$1.notified"
}

# Fails unless each one ends with status 0.
stop_services() {
    local service
    for service in "${services[@]}"; do
        kill "$service"
        wait "$service"
    done
}
