# shellcheck shell=bash disable=SC2034,SC2154 # Shares its variables with scripts/test.
# The parts of scripts/test that are not test binaries.

standard_checks=(examples features)
static_checks=(rustfmt clippy public-api)
# These share the lock of target/debug.
compiler_checks=("${static_checks[@]}" doc-tests subscriber public-api-checker fuzz-targets)
computing_checks=(loom lint alert-rules inhibit-rules benchmark-rules test-runner instructions-growth instructions)
# These run the programs of target/debug.
program_checks=(examples feed-examples codecs quickfix-adapters c-client-programs python-client lifecycle package aws)
program_checks+=(perf-hosts lifecycle-partitions upgrade-users tutorial manual guests guests-oldest-kernel)
program_checks+=(compare-release damage-files walkthrough guide)
full_checks=("${compiler_checks[@]}" "${computing_checks[@]}" "${program_checks[@]:1}" first-run)

# The job installs QEMU, so that a run without these checks never does. Two such jobs start together,
# and apt fails if it is already running, so they install in turn.
run_guests() { # NAME KERNEL
    local install='flock --close scripts/tools scripts/tools/system-packages --guests'
    job "$1" bash -c "$install"' && exec gateway/testing/guests/run "$@"' "$1" --bin "$target/debug" --kernel "$2"
}

run_check() { # NAME
    case $1 in
    examples) job "$1" scripts/tools/test-examples "$target/debug" ;;
    feed-examples) job "$1" scripts/tools/test-examples "$target/debug" feed ;;
    codecs) job "$1" scripts/test-codecs "$target/debug/portcullis" ;;
    quickfix-adapters) job "$1" scripts/test-quickfix-adapters "$target/debug" ;;
    c-client-programs) job "$1" scripts/tools/test-c-client "$target/debug" ;;
    tutorial) job "$1" scripts/tools/test-tutorial "$target/debug" ;;
    guide) job "$1" scripts/tools/test-guide "$target/debug" ;;
    walkthrough) job "$1" scripts/tools/test-walkthrough "$target/debug" ;;
    manual) job "$1" scripts/manual --programs "$target/debug" ;;
    python-client) job "$1" scripts/tools/test-python-client "$target/debug" ;;
    features) if $full; then job "$1" scripts/tools/same-features --full; else job "$1" scripts/tools/same-features; fi ;;
    doc-tests) job "$1" cargo test --quiet --locked --doc "${standard_tier[@]}" ;;
    rustfmt) job "$1" cargo fmt --all --check ;;
    clippy) job "$1" cargo clippy --quiet --locked "${full_tier[@]}" --all-targets -- -D warnings ;;
    # A whole tier turns on marketdata's publisher, which the C library must do without.
    subscriber) job "$1" cargo clippy --quiet --locked --package=c-client -- -D warnings ;;
    public-api)
        # In the environment that `cargo clippy` sets, rustdoc reuses the crates that it has checked.
        job "$1" env RUSTC_WORKSPACE_WRAPPER="$(rustc --print sysroot)/bin/clippy-driver" \
            CLIPPY_ARGS=-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__ scripts/api
        ;;
    public-api-checker) job "$1" scripts/api --test ;;
    fuzz-targets)
        job "$1" cargo check --quiet --locked --manifest-path gateway/testing/fuzz/Cargo.toml \
            --no-default-features --features web --target-dir "$target"
        ;;
    loom) job "$1" env RUSTFLAGS="--cfg loom" cargo test --quiet -p loom-tests --target-dir "$target/loom" ;;
    lint) job "$1" scripts/lint ;;
    alert-rules) job_with promtool "$1" promtool test rules docs/examples/alerts_test.yml ;;
    inhibit-rules) job "$1" scripts/tools/test-inhibit-rules ;;
    benchmark-rules) job "$1" python3 -B -m unittest scripts.perf.test_{rules,quick,fan_out,availability} ;;
    test-runner) job "$1" python3 -B -m unittest scripts.tools.test_runner ;;
    instructions-growth) job_with valgrind "$1" scripts/instructions-growth ;;
    instructions)
        if [ "$(uname -m)" = x86_64 ]; then
            job_with valgrind "$1" scripts/instructions
        else
            skip "instructions: the recorded counts are for x86-64"
        fi
        ;;
    lifecycle) job "$1" gateway/testing/lifecycle/run --bin "$target/debug" --seed 1 ;;
    lifecycle-partitions) job "$1" gateway/testing/lifecycle/run --bin "$target/debug" --seed 1 --partitions 2 ;;
    damage-files) job "$1" gateway/testing/lifecycle/damage-files --bin "$target/debug" ;;
    compare-release) job "$1" gateway/testing/lifecycle/compare-release --bin "$target/debug" ;;
    first-run) job "$1" scripts/tools/test-first-run ;;
    upgrade-users) job "$1" gateway/testing/lifecycle/upgrade-users --bin "$target/debug" ;;
    guests) run_guests "$1" 6.12 ;;
    guests-oldest-kernel) run_guests "$1" 6.1 ;;
    perf-hosts) job "$1" python3 -B -m scripts.perf.hosts.test_namespaces "$target/debug" ;;
    package)
        if [ "$(id -u)" = 0 ]; then
            job_with systemd-nspawn "$1" scripts/tools/test-package "$target/debug"
        else
            skip "the Debian package: needs root"
        fi
        ;;
    aws)
        if [ "$(id -u)" = 0 ]; then
            job "$1" scripts/aws/check "$target/debug"
        else
            job "$1" scripts/aws/check
            skip "the hosts of the AWS templates: need root"
        fi
        ;;
    esac
}
