# shellcheck shell=bash
# A real Kubernetes of one machine, inside the namespaces of `begin_isolated`. It ends with the script.
# Containers get no control groups, so requests and limits have no effect.

# shellcheck source=.ci/lib/namespaces.sh
source "$(dirname "$0")/lib/namespaces.sh"

# The address of the bridge that `begin_isolated` makes. The pods are in its network.
machine=10.0.0.254
# Kubernetes and seven or more servers share a machine that may be busy.
wait_seconds=400
image_root=$cache/kubernetes-image-root.tar

need_kubernetes() {
    need_debian jq libyajl2 mmdebstrap nftables openssl
    need_debian_servers containerd crun containernetworking-plugins
    need_conda kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 etcd coredns
    [ -e "$image_root" ] || make_image_root
}

# What infra/packages/Containerfile has besides Tessera.
make_image_root() {
    local sources
    mapfile -t sources < <(find /etc/apt -name sources.list -o -name debian.sources)
    # shellcheck disable=SC2016  # mmdebstrap gives the hook its argument
    "${as_root[@]}" mmdebstrap --quiet --format=tar --variant=essential --dpkgopt=force-unsafe-io --include=age,ca-certificates,postgresql-client \
        --customize-hook='echo tessera:x:7880:7880::/var/lib/tessera:/bin/sh >>"$1/etc/passwd"' \
        "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$image_root.new" "${sources[@]}"
    mv "$image_root.new" "$image_root"
}

# Leaves kubectl, Helm and Terraform in the namespace mqtt. Services can be called by their full names.
start_kubernetes() {
    state=$folder/kubernetes
    mount --mkdir -t tmpfs -o mode=755 tmpfs "$state"
    trap finish_kubernetes EXIT
    export KUBECONFIG=$state/kubeconfig KUBE_CONFIG_PATH=$state/kubeconfig HOME=$state
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
    shield_machine
    start_containerd
    start_api_server
    daemon kube-controller-manager --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false \
        --service-account-private-key-file="$state/signing.key" --flex-volume-plugin-dir="$state/volume-plugins"
    # The scheduler can miss that a pod's claim was bound, and would then try again only after five minutes.
    daemon kube-scheduler --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false --pod-max-in-unschedulable-pods-duration=5s
    start_kubelet
    daemon kube-proxy --kubeconfig="$KUBECONFIG" --hostname-override=machine --proxy-mode=nftables --cluster-cidr=10.0.0.0/24 \
        --conntrack-max-per-core=0 --oom-score-adj=0
    start_dns
    kubectl create namespace mqtt >/dev/null
    offer_volumes 50
    give_addresses_to_load_balancers >"$state/load-balancers.log" 2>&1 &
    wait_until kubectl wait node/machine --for=condition=Ready --timeout=5s
    wait_until kubectl get serviceaccount/default
}

# The servers and the pods end with the namespaces, and their files with the last mount.
finish_kubernetes() {
    local status=$?
    set +e
    [ "$status" -eq 0 ] || keep_logs_of_pods
    disown -a
    umount --lazy "$state"
    (exit "$status")
    finish
}

keep_logs_of_pods() {
    local pod
    kubectl get pods,pvc -o wide >"$folder/pods.log"
    for pod in $(kubectl get pods -o name); do kubectl logs --all-containers "$pod" >"$folder/${pod#pod/}.log" 2>&1; done
}

daemon() { "$@" >"$folder/$1.log" 2>&1 </dev/null & }

# In this mount namespace, makes the machine's control groups and kernel settings read-only, and hides its folders.
shield_machine() {
    local path
    # crun does not start where both versions of control groups are mounted.
    if mountpoint -q /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi
    findmnt --submounts --raw --noheadings --output TARGET /sys/fs/cgroup | xargs -n 1 mount -o remount,bind,ro
    # The settings below net belong to this network namespace.
    mount --bind /proc/sys/net /proc/sys/net
    mount --rbind /proc/sys /proc/sys
    mount -o remount,bind,ro /proc/sys
    # The kubelet insists on writing these, so it gets plain files.
    for path in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
        echo 0 >"$state/${path##*/}"
        if [ -e "$path" ]; then mount --bind "$state/${path##*/}" "$path"; fi
    done
    for path in /var/lib /var/log; do
        mkdir -p "$state$path"
        mount --bind "$state$path" "$path"
    done
    echo 1 >/proc/sys/net/ipv4/ip_forward
    # Without a route, nothing would be sent to the addresses of Services.
    ip route add 10.1.0.0/16 dev hosts
}

start_containerd() {
    mkdir "$state/networks"
    jq -n --arg machine "$machine" '{cniVersion: "1.0.0", name: "pods", plugins: [{type: "bridge", bridge: "hosts", hairpinMode: true,
        ipam: {type: "host-local", subnet: "10.0.0.0/24", gateway: $machine, routes: [{dst: "0.0.0.0/0"}]}}]}' >"$state/networks/pods.conflist"
    install /dev/stdin "$state/runtime" <<END
#!/bin/sh
exec $(command -v crun) --cgroup-manager=disabled "\$@"
END
    cat >"$state/containerd.toml" <<END
version = 2
[plugins."io.containerd.internal.v1.opt"]
path = "$state/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/sandbox:latest"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$cache/containerd/usr/lib/cni"
conf_dir = "$state/networks"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.BinaryName = "$state/runtime"
END
    daemon containerd --config="$state/containerd.toml"
    wait_until ctr version
    import_image sandbox:latest "$(mktemp -dp "$state")" /usr/bin/sleep infinity
}

# usage: import_image NAME FOLDER_WITH_FURTHER_FILES ENTRYPOINT...
import_image() (
    cd "$(mktemp -dp "$state")" || exit
    ln -s "$image_root" root.tar
    chmod 755 "$2"
    tar -cf files.tar -C "$2" .
    sha256sum root.tar files.tar | jq -Rn --args '{os: "linux", architecture: "'"$(dpkg --print-architecture)"'",
        rootfs: {type: "layers", diff_ids: [inputs | "sha256:" + .[:64]]},
        config: {Entrypoint: $ARGS.positional, User: "7880:7880", Env: ["PATH=/usr/bin"]}}' "${@:3}" >config.json
    jq -n --arg name "localhost/$1" '[{RepoTags: [$name], Config: "config.json", Layers: ["root.tar", "files.tar"]}]' >manifest.json
    tar -ch -- * | ctr --namespace k8s.io images import - >/dev/null
    rm -r "$PWD" "$2"
)

# Makes the image localhost/tessera:TAG.
# usage: import_tessera TAG PROGRAM
import_tessera() {
    local files
    files=$(mktemp -dp "$state")
    install -D --strip "$2" "$files/usr/bin/tessera"
    import_image "tessera:$1" "$files" /usr/bin/tessera
}

start_api_server() {
    local token
    token=$(openssl rand -hex 32)
    echo "$token,test,test,system:masters" >"$state/users.csv"
    openssl genpkey -quiet -algorithm RSA -out "$state/signing.key"
    {
        kubectl config set-cluster test --server="https://$machine:6443" --certificate-authority="$state/api/apiserver.crt"
        kubectl config set-credentials test --token="$token"
        kubectl config set-context test --cluster=test --user=test --namespace=mqtt
        kubectl config use-context test
    } >/dev/null
    daemon etcd --data-dir="$state/etcd" --unsafe-no-fsync
    daemon kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address="$machine" --service-cluster-ip-range=10.1.0.0/16 \
        --cert-dir="$state/api" --token-auth-file="$state/users.csv" --kubelet-preferred-address-types=InternalIP --watch-cache=false \
        --service-account-{key,signing-key}-file="$state/signing.key" --service-account-issuer=https://test.invalid
    wait_until kubectl get --raw=/readyz
}

start_kubelet() {
    cat >"$state/kubelet.yaml" <<END
kind: KubeletConfiguration
apiVersion: kubelet.config.k8s.io/v1beta1
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
volumePluginDir: $state/volume-plugins
clusterDomain: cluster.local
clusterDNS: [$machine]
resolvConf: ""
# Changed Secrets reach the pods sooner.
syncFrequency: 10s
# Only this test reaches its port.
authorization: { mode: AlwaysAllow }
authentication: { webhook: { enabled: false }, anonymous: { enabled: true } }
# It manages nothing of the machine.
featureGates: { KubeletInUserNamespace: true }
cgroupsPerQOS: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
failSwapOn: false
oomScoreAdj: 0
# A full disk must not remove images, which it could not pull again.
imageGCHighThresholdPercent: 100
evictionHard: { nodefs.available: 1Mi }
END
    daemon kubelet --config="$state/kubelet.yaml" --kubeconfig="$KUBECONFIG" --hostname-override=machine --node-ip="$machine"
}

# With the 30 seconds of caching that kubeadm sets up.
start_dns() {
    cat >"$state/Corefile" <<END
cluster.local {
    bind $machine
    cache 30
    kubernetes {
        ttl 30
        kubeconfig $KUBECONFIG test
    }
}
. {
    bind $machine
    template ANY ANY {
        rcode NXDOMAIN
    }
}
END
    daemon coredns -conf "$state/Corefile"
    echo "nameserver $machine" >"$state/resolv.conf"
    mount --bind "$state/resolv.conf" /etc/resolv.conf
}

# Each is used once, so a new claim always gets an empty one.
offer_volumes() {
    local name
    for name in $(seq -f volume-%g "$1"); do
        mkdir "$state/$name"
        jq -n --arg name "$name" --arg path "$state/$name" '{kind: "PersistentVolume", apiVersion: "v1", metadata: {name: $name},
            spec: {local: {path: $path}, accessModes: ["ReadWriteOnce"], capacity: {storage: "1Ti"},
                nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: "kubernetes.io/hostname", operator: "In", values: ["machine"]}]}]}}}}'
    done | kubectl create -f - >/dev/null
}

# Helm waits for such an address. Nothing is sent to it.
give_addresses_to_load_balancers() {
    local name
    while :; do
        kubectl get services --watch -o json |
            jq --unbuffered -r 'select(.spec.type == "LoadBalancer" and .status.loadBalancer == {}).metadata.name' |
            while read -r name; do
                kubectl patch "service/$name" --subresource=status --patch='status: {loadBalancer: {ingress: [{hostname: test.invalid}]}}' || true
            done || sleep 1
    done
}
