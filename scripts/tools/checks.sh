# shellcheck shell=bash disable=SC2154 # Shares its variables with scripts/test.
# The parts of scripts/test that are not test binaries, and the tests that .ci/run leaves out.
# check-table.sh explains the columns.

programs=$target/debug
lifecycle=gateway/testing/lifecycle

# The job installs QEMU, so that a run without these checks never does. Two such jobs start together,
# and apt fails if it is already running, so they install in turn.
guests_job() { # NAME KERNEL OPTIONS...
    local install='flock --close scripts/tools scripts/tools/system-packages --guests'
    job "$1" bash -c "$install"' && exec gateway/testing/guests/run "$@"' "$1" --bin "$programs" --kernel "${@:2}"
}

# The lifecycle test, after a rolling upgrade from the last release.
upgrade_job() { # NAME PARTITIONS
    # shellcheck disable=SC2016 # The job's shell expands them.
    job "$1" bash -c 'earlier=$(scripts/tools/build-commit) && exec "$@" --earlier-bin "$earlier"' "$1" \
        $lifecycle/run --bin "$programs" --seed 1 --partitions "$2"
}

features_job() { # NAME
    if $full; then job "$1" scripts/tools/same-features --full; else job "$1" scripts/tools/same-features; fi
}

# Nothing is linked, so the build script of libFuzzer gets a path instead of compiling it.
clippy_job() { # NAME
    job "$1" env CUSTOM_LIBFUZZER_PATH=/unused/libfuzzer.a cargo clippy --quiet --locked --workspace --all-targets \
        --features records/kafka-tls,fix-fuzz/web -- -D warnings
}

# With the environment and the features of `cargo clippy`, rustdoc reuses the crates that it has checked.
rustdoc_job() { # NAME
    job "$1" env RUSTC_WORKSPACE_WRAPPER="$(rustc --print sysroot)/bin/clippy-driver" \
        CLIPPY_ARGS=-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__ \
        RUSTDOC="$PWD/scripts/tools/rustdoc-check" RUSTDOCFLAGS="-D warnings" \
        cargo doc --quiet --locked --workspace --no-deps --features records/kafka-tls
}

instructions_job() { # NAME
    if [ "$(uname -m)" = x86_64 ]; then
        job_with "$1" valgrind scripts/instructions
    else
        skip "$1: the recorded counts are for x86-64"
    fi
}

package_job() { # NAME
    if [ "$(id -u)" = 0 ]; then
        job_with "$1" systemd-nspawn scripts/tools/test-package "$programs"
    else
        skip "the Debian package: needs root"
    fi
}

aws_job() { # NAME
    if [ "$(id -u)" = 0 ]; then
        job "$1" scripts/aws/check "$programs"
    else
        job "$1" scripts/aws/check
        skip "the hosts of the AWS templates: need root"
    fi
}

#     name                 tier     lane      runner and its arguments
check features             standard compiler  features_job
check rustfmt              static   compiler  job cargo fmt --all --check
check lint                 static   compiler  job scripts/lint
check clippy               static   compiler  clippy_job
check rustdoc              static   compiler  rustdoc_job
check doc-tests            full     compiler  job cargo test --quiet --locked --doc "${standard_tier[@]}"
# A whole tier turns on marketdata's publisher, which the C library must do without.
check subscriber           slow     compiler  job cargo clippy --quiet --locked --package=c-client -- -D warnings

check loom                 slow     computing job env RUSTFLAGS="--cfg loom" cargo test --quiet -p loom-tests \
    --target-dir "$target/loom"
check alert-rules          full     computing job_with promtool promtool test rules docs/examples/alerts_test.yml
check inhibit-rules        full     computing job scripts/tools/test-inhibit-rules
check benchmark-rules      full     computing job python3 -B -m unittest \
    perf.benchmarks.test_{rules,rate,quick,fan_out,availability,faults,interfaces}
check test-runner          slow     computing job python3 -B -m unittest scripts.tools.test_runner
check instructions-growth  full     computing job_with valgrind scripts/instructions-growth
check instructions         full     computing instructions_job

check examples             core     1a        job scripts/tools/test-examples "$programs"
check lifecycle            full     2a        job $lifecycle/run --bin "$programs" --seed 1
check upgrade-users        slow     2a        job $lifecycle/upgrade-users --bin "$programs"
check c-client-programs    full     2a        job scripts/tools/test-c-client "$programs"
check manual               full     2a        job scripts/manual --programs "$programs"
check feed-examples        full     2b        job scripts/tools/test-examples "$programs" feed
check python-client        full     2b        job scripts/tools/test-python-client "$programs"
check tutorial             full     2b        job scripts/tools/test-tutorial "$programs"
check lifecycle-partitions slow     3a        job $lifecycle/run --bin "$programs" --seed 1 --partitions 2
check codecs               slow     3b        job scripts/test-codecs "$programs/portcullis"
check quickfix-adapters    slow     3b        job scripts/test-quickfix-adapters "$programs"
check walkthrough          full     3b        job scripts/tools/test-walkthrough "$programs"
check guide                full     3b        job scripts/tools/test-guide "$programs"
check compare-release      slow     4a        job $lifecycle/compare-release --bin "$programs"
check damage-files         slow     4a        job $lifecycle/damage-files --bin "$programs"
check first-run            slow     4a        job scripts/tools/test-first-run
check package              slow     5a        package_job
check perf-hosts           slow     5a        job python3 -B -m perf.benchmarks.hosts.test_namespaces "$programs"
check perf-accounts        slow     5a        job python3 -B -m perf.benchmarks.test_accounts "$programs"
check aws                  slow     5b        aws_job
check guests-oldest-kernel slow     6a        guests_job 6.1
check guests               slow     6b        guests_job 6.12
check guests-zero-copy     slow     6b        guests_job 7 --only zero-copy
check perf-faults          slow     7a        job scripts/benchmark faults --bin "$programs" --rate 100 \
    --only leader-freeze
check rolling-upgrade      slow     8a        upgrade_job 1
check rolling-partitions   slow     8a        upgrade_job 2

#          test binary              filter
# Large sizes, long runs and benchmarks.
slow_tests perf-perf
slow_tests engine-engine            a_million_open_orders
slow_tests gateway-process          callgrind::
slow_tests gateway-process          more_instruments_
slow_tests gateway-process          no_value_of_any_field_
slow_tests records-records          age::
slow_tests records-records          queries::
slow_tests records-records          a_large_uncross_
slow_tests web-clients              a_large_uncross_
slow_tests web-clients              a_long_history_
slow_tests web-clients              growth::
slow_tests web-clients              past::the_same_holds_

# Further variants of a test that the gate has.
slow_tests gateway-process          further_transports::
slow_tests gateway-process          in_the_other_
slow_tests gateway-process          each_omission_
slow_tests gateway-process          when_a_leader_is_paused
slow_tests records-records          _work_as_in_sqlite
slow_tests web-clients              for_another_workload

# Loads that wait for real timers, or for a full disk.
slow_tests gateway-process          timed_rules_and_limits_
slow_tests gateway-process          ordinary_day::
slow_tests gateway-process          a_standby_leaves_a_host_that_advances_
slow_tests gateway-process          a_standby_leaves_a_host_whose_path_
slow_tests gateway-process          behind_a_load_balancer_a_standby_
slow_tests gateway-process          a_full_disk_stops_

# Third-party programs. The gate has QuickFIX C++, PostgreSQL and Redis.
slow_tests quickfix-clients-clients java::
slow_tests quickfix-clients-clients validation::
slow_tests records-records          kafka::
slow_tests records-records          s3::
slow_tests web-clients              bots::
slow_tests web-clients              browser::
slow_tests web-clients              ccxt_
slow_tests web-clients              registries::
