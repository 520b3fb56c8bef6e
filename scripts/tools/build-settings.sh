# shellcheck shell=bash disable=SC2034 # The scripts that source this file use its variables.
# The environment and the packages of the builds for tests. Scripts that share them share artifacts.

# CI builds once, so it has no use for the incremental cache.
if [ "${CI:-}" = true ]; then export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}; fi
# The build scripts of QuickFIX and librdkafka optimise regardless of Cargo's profile.
export CMAKE_TOOLCHAIN_FILE=$PWD/scripts/tools/unoptimised.cmake
# shellcheck disable=SC2016 # Make expands them: the headers of the compression libraries that Cargo builds.
export GNUMAKEFLAGS='CFLAGS=-O0\ -g0\ -I$$(DEP_ZSTD_ROOT)/include\ -I$$(DEP_Z_ROOT)/include'

full_tier_only=(perf microbench c-client fix-oracle quickfix-clients loom-tests)
# Kafka's client and the archive take minutes to build.
default_tier=(--workspace "${full_tier_only[@]/#/--exclude=}" --no-default-features --features records/databases)
full_tier=(--workspace --features records/kafka-tls)

# With these beside `-p NAME`, Cargo resolves the same features as for the whole tier.
default_tier_features=(-p test-features --no-default-features)
full_tier_features=(-p test-features "${full_tier_only[@]/#/--package=}" --features test-features/full)
