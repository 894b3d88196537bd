# shellcheck shell=bash
# Installs programs for the tests of infra/ and docs/. The current folder must be the repository's root.

# Kept between runs.
cache=$PWD/target/infra
user_cache=${XDG_CACHE_HOME:-$HOME/.cache}/tessera-ci
mkdir -p "$cache"
as_root=()
[ "$(id -u)" -eq 0 ] || as_root=(sudo -n --preserve-env=PATH)

fail() {
    echo "$*" >&2
    exit 1
}

# Waits until no other stage installs anything. The lock ends with the subshell that calls this.
lock_installing() {
    exec 9>"$cache/installing.lock"
    flock 9
}

need_debian() (
    lock_installing
    local package missing=()
    for package; do
        [ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ "${#missing[@]}" -gt 0 ] || return 0
    echo "installing ${missing[*]} through apt-get"
    "${as_root[@]}" apt-get update -qq
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "${missing[@]}" >/dev/null
)

# Only unpacks the packages, because installing them would start servers.
need_debian_servers() {
    local servers=$cache/$1
    (
        lock_installing
        [ ! -d "$servers" ] || exit 0
        "${as_root[@]}" apt-get update -qq
        mkdir -p "$servers.new"
        (cd "$servers.new" && apt-get download -qq "$@" && printf '%s\n' ./*.deb | xargs -I{} dpkg-deb --extract {} .)
        mv "$servers.new" "$servers"
    )
    PATH=$servers/usr/bin:$PATH
}

# Installs a minimal Debian 12, from the sources of this machine if it is one. Needs mmdebstrap.
# usage: make_debian_12 TARGET [OPTION_OF_MMDEBSTRAP...]
make_debian_12() {
    local sources
    mapfile -t sources < <(find /etc/apt -name sources.list -o -name debian.sources)
    grep -qx VERSION_CODENAME=bookworm /etc/os-release || sources=()
    "${as_root[@]}" mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io "${@:2}" bookworm "$1" "${sources[@]}"
}

# Sets $conda to the folder that has the packages.
need_conda() {
    conda=$cache/conda-$(cksum <<<"$*" | cut -d' ' -f1)
    (
        lock_installing
        [ ! -e "$conda/installed" ] || exit 0
        command -v micromamba >/dev/null || fail "install micromamba: it is needed for $*"
        rm -rf "$conda"
        micromamba create --quiet --yes --prefix "$conda" --override-channels --channel conda-forge "$@"
        touch "$conda/installed"
    )
    PATH=$conda/bin:$PATH
}

need_terraform_and_helm() {
    need_conda terraform=1.15 kubernetes-helm=4 terraform-provider-helm=3
    export CHECKPOINT_DISABLE=1 TF_IN_AUTOMATION=1 TF_INPUT=0 TF_CLI_CONFIG_FILE=/dev/null
}

# Installs the packages of the lock file in this folder, unless they are there.
need_npm_packages() (
    lock_installing
    if ! cmp -s "$1/package-lock.json" "$1/node_modules/installed"; then
        (cd "$1" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
        cp "$1/package-lock.json" "$1/node_modules/installed"
    fi
)

need_go() {
    .ci/toolchains go
    # Most of the time goes into compiling dependencies, so they are not optimised.
    export CGO_ENABLED=0 GOGC=400 GOFLAGS="-buildvcs=false '-gcflags=all=-N -l -dwarf=false'"
}

need_telegraf() {
    local version=1.41.0 plugins=inputs.mqtt_consumer,outputs.postgresql,parsers.json
    local installed=$user_cache/telegraf-$version-optimized-$plugins
    if [ ! -x "$installed/telegraf" ]; then
        need_go
        # It is optimized, because a benchmark measures it.
        GOFLAGS='' GOBIN=$installed go install -tags "custom,$plugins" "github.com/influxdata/telegraf/cmd/telegraf@v$version"
    fi
    PATH=$installed:$PATH
}
