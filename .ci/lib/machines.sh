# shellcheck shell=bash
# namespaces.sh for tests on Debian containers with systemd. Machine N has the address 10.0.0.N, and its files in /run/machineN/root.

# shellcheck source=.ci/lib/namespaces.sh
source "$(dirname "$0")/lib/namespaces.sh"
# The containers have no network, so they get all that the pages install.
debian_packages=age,ca-certificates,curl,jq,openssh-server,openssl,postgresql,systemd
debian=$cache/debian-$(cksum <<<"$debian_packages" | cut -d' ' -f1)
group_of=()

need_machines() {
    need_debian curl dpkg-dev jq mmdebstrap openssh-client systemd-container zstd
    [ ! -d "$debian" ] || return 0
    local sources
    mapfile -t sources < <(find /etc/apt -name sources.list -o -name debian.sources)
    "${as_root[@]}" rm -rf --one-file-system "$debian.new"
    "${as_root[@]}" mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --include="$debian_packages" \
        "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$debian.new" "${sources[@]}"
    mv "$debian.new" "$debian"
}

# In place of begin_isolated. Boots three machines.
begin_machines() {
    begin_isolated
    # Each systemd needs a control group of its own. They are below that of this script.
    groups=$(mktemp -d "$(findmnt -fno TARGET -t cgroup2)$(sed -n 's/^0:://p' /proc/self/cgroup)/tessera-test.XXXXXX")
    trap 'finish; find /sys/fs/cgroup -type d -path "*/${groups##*/}*" -delete' EXIT
    ssh-keygen -q -t ed25519 -N '' -f "$folder/ssh.key"
    cat >"$folder/ssh_config" <<END
IdentityFile $folder/ssh.key
UserKnownHostsFile $folder/known_hosts
StrictHostKeyChecking accept-new
ControlMaster auto
ControlPath /run/ssh-%h
ControlPersist yes
END
    local number
    for number in 1 2 3; do
        create "$number"
        boot "$number"
    done
}

create() {
    local machine=/run/machine$1
    add_host "machine$1" "10.0.0.$1"
    mkdir -p "$machine"/{changes,work,root}
    mount -t overlay -o "lowerdir=$debian,upperdir=$machine/changes,workdir=$machine/work" overlay "$machine/root"
    install -D "$folder/ssh.key.pub" "$machine/root/root/.ssh/authorized_keys"
    printf '127.0.0.1 localhost\n10.0.0.1 %s\n' "$(echo {api,db,mqtt,acme.mqtt}.example.com)" >"$machine/root/etc/hosts"
}

boot() {
    ip link set "host$1" up
    group_of[$1]=$(mktemp -d "$groups/$1.XXXXXX")
    (
        echo 0 >"${group_of[$1]}/cgroup.procs"
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn --quiet --boot --directory "/run/machine$1/root" \
            --machine "machine$1" --network-namespace-path "/run/netns/machine$1" \
            --register=no --keep-unit --link-journal=no --resolv-conf=off
    ) >/dev/null &
}

wait_for_boot() {
    wait_until on "$1" systemctl is-active multi-user.target
    on "$1" journalctl --follow --no-tail --identifier tessera >>"$folder/machine$1.log" 2>&1 &
}

# The network goes first, so that the others get no word of it.
power_off() {
    ssh -F "$folder/ssh_config" -q -O exit "root@10.0.0.$1"
    ip link set "host$1" down
    echo 1 >"${group_of[$1]}/cgroup.kill"
    wait_until grep -x 'populated 0' "${group_of[$1]}/cgroup.events"
}

on() { ssh -F "$folder/ssh_config" "root@10.0.0.$1" "${@:2}"; }
