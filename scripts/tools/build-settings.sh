# shellcheck shell=bash disable=SC2034 # The scripts that source this file use its variables.
# The environment and the packages of the builds for tests. Scripts that share them share artifacts.

# CI builds once, so it has no use for the incremental cache. With one codegen unit, an inlined
# function is compiled once, and an optimised crate needs no second pass to join its units.
if [ "${CI:-}" = true ]; then
    export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
    export CARGO_PROFILE_DEV_CODEGEN_UNITS=1
fi
# Without cached bytecode, every Python program would compile its libraries again.
unset PYTHONDONTWRITEBYTECODE
PYTHONPYCACHEPREFIX=$(realpath -m "${CARGO_TARGET_DIR:-target}/bytecode")
export PYTHONPYCACHEPREFIX
# The build scripts of QuickFIX and librdkafka optimise regardless of Cargo's profile.
export CMAKE_TOOLCHAIN_FILE=$PWD/scripts/tools/unoptimised.cmake
# shellcheck disable=SC2016 # Make expands them: the headers of the compression libraries that Cargo builds.
export GNUMAKEFLAGS='CFLAGS=-O0\ -g0\ -I$$(DEP_ZSTD_ROOT)/include\ -I$$(DEP_Z_ROOT)/include'

full_tier_only=(perf microbench c-client fix-oracle quickfix-clients loom-tests)
# Only `cargo fuzz` builds the fuzz targets.
tested_packages=(--workspace --exclude=fix-fuzz)
# Kafka's client and the archive take minutes to build.
standard_tier=("${tested_packages[@]}" "${full_tier_only[@]/#/--exclude=}")
standard_tier+=(--no-default-features --features records/databases)
full_tier=("${tested_packages[@]}" --features records/kafka-tls)

# With these beside `-p NAME`, Cargo resolves the same features as for the whole tier.
standard_tier_features=(-p test-features --no-default-features)
full_tier_features=(-p test-features "${full_tier_only[@]/#/--package=}" --features test-features/full)

# The full tier builds only these. It takes all other packages from the standard tier's build.
full_tier_builds=(records "${full_tier_only[@]}")

# The core tier is a part of the standard tier's build.
core_tier_targets=(
    --package=engine --test=engine
    --package=marketdata --test=feed
    --package=sbe-schemas --test=schemas
    --package=gateway --test=restart --bin=portcullis --example=first_trade --example=certify_sbe
    --package=sbe-client --example=first_trade_sbe
)
