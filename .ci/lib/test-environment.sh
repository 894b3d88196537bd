# shellcheck shell=bash
# What .ci/run and .ci/test need before they start their queue. The current folder must be the repository's root.

# This makes a first build faster, and a build after a small change slower.
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
# Property tests draw the same cases in each run, so that a failure is caused by the change and can be repeated.
export PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-1}
# By default a control plane gives its database under two seconds, which a busy machine exceeds.
export TESSERA_DATABASE_TIMEOUT_MS=20000

# usage: run_fixed STAGE...
run_fixed() {
    .ci/toolchains python node
    # With a C compiler, the other packages can be installed beside the build.
    command -v cc >/dev/null || .ci/prepare
    python3 -B .ci/lib/fixed_set.py "$@"
}
