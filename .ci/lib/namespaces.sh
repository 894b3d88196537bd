# shellcheck shell=bash
# test.sh for tests that need fixed ports and paths, or several hosts. They need root or sudo.

# shellcheck source=.ci/lib/test.sh
source "$(dirname "$0")/lib/test.sh"
further_arguments=("${@:2}")

# Starts the script again with a network, a /run and process ids of its own. It can reach no other host, and all of its
# processes end with it. Install programs before.
begin_isolated() {
    if [ -z "${IS_ISOLATED:-}" ]; then
        need_debian iproute2
        exec "${as_root[@]}" env IS_ISOLATED=1 PATH="$PATH:/usr/sbin" \
            unshare --net --mount --pid --kill-child --mount-proc "$script" "$tessera" "${further_arguments[@]}"
    fi
    mount -t tmpfs -o mode=755 tmpfs /run
    ip link set lo up
    ip link add hosts up address 02:00:00:00:00:01 type bridge
    ip address add 10.0.0.254/24 dev hosts
    begin
}

# usage: add_host NAME ADDRESS
add_host() {
    ip netns add "$1"
    ip link add "host${2##*.}" up master hosts type veth peer name eth0 netns "$1"
    ip -n "$1" address add "$2/24" dev eth0
    ip -n "$1" link set eth0 up
    ip -n "$1" link set lo up
}

# Starts PostgreSQL with the database tessera. The user tessera-control owns it and needs no password.
start_postgres() {
    local programs=(/usr/lib/postgresql/*/bin)
    install -d -o postgres /run/postgresql
    runuser -u postgres -- env -C /run/postgresql PATH="${programs[-1]}:$PATH" sh -e >"$folder/postgres.log" 2>&1 <<'END'
initdb --auth=trust --no-sync --encoding=UTF8 --locale=C data
echo 'host all all 10.0.0.0/24 trust' >>data/pg_hba.conf
pg_ctl start -D data -o '-h 10.0.0.254'
createuser --no-login tessera_app
createuser --role tessera_app tessera-control
createdb --owner tessera-control tessera
END
}

# usage: exec_in HOST ROOT [NAME=VALUE]... COMMAND...
# Replaces the shell with a command that sees only the files in ROOT, the machine's libraries and /run.
exec_in() {
    # shellcheck disable=SC2016  # the inner shell expands them
    exec ip netns exec "$1" sh -ec '
        for path in /lib /lib64 /run /proc /etc/ssl/certs /usr/share/ca-certificates; do
            if [ -e "$path" ]; then mount --mkdir --bind --read-only "$path" "$0$path"; fi
        done
        cp /usr/bin/env "$0/env"
        exec chroot "$0" /env -i "$@"' "${@:2}"
}

# Gives a root for exec_in the programs that backups run.
# usage: add_backup_programs ROOT
add_backup_programs() {
    local programs=(/lib/postgresql/*/bin)
    install -D /usr/bin/age "$1/usr/bin/age"
    ln -sf "${programs[-1]}"/{psql,pg_dump} "$1/usr/bin"
}

# usage: make_keys FOLDER
make_keys() {
    mkdir -p "$1"
    openssl rand -hex 32 >"$1/push.key"
    openssl rand -hex 32 >"$1/server.key"
}

# usage: make_certificate CERTIFICATE KEY
# It is valid for 10.0.0.1 to 10.0.0.3 and for 10.0.0.6, and clients use it as their authority.
make_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -out "$1" -keyout "$2" \
        -addext subjectAltName=IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3,IP:10.0.0.6 -addext basicConstraints=CA:FALSE 2>/dev/null
}
