name: CI

on:
  push:
    branches: [main]
  pull_request:
  # nightly.yml and release.yml run these jobs with every check. The second publishes their artifacts.
  workflow_call:
    inputs:
      full:
        description: Also run the slow checks
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # Debian 12, where `.ci/run` installs what it needs. Its networks and faults need privileges.
    container:
      image: rust:1.95-bookworm
      # Without --init, process 1 reaps no orphans, and a killed one would seem to live on.
      options: --init --privileged --shm-size=12g
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    steps:
      # A runner promises only 14 GB. The system and the tools take 8 GB before Rust builds anything.
      - name: Free disk space
        run: find /unused -mindepth 2 -delete && df -h .
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0 # Some slow checks build the last release.
      - uses: Swatinem/rust-cache@98c8021b550208e191a6a3145459bfc9fb29c4c0 # v2.8.0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # `.ci/run` uses it to install MinIO, mdBook, Python 3.12 and Go.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3
        with:
          micromamba-version: 2.8.1-0
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - if: ${{ !inputs.full }}
        run: .ci/run
      - if: inputs.full
        run: scripts/tools/system-packages --check && scripts/test --full

  # The fixtures were written on x86-64, and must replay to the same bytes and hashes.
  aarch64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: Swatinem/rust-cache@98c8021b550208e191a6a3145459bfc9fb29c4c0 # v2.8.0
      - name: Replay the logs of every rules version
        run: cargo test --locked --package engine --test engine -- 'fixtures::'
      - name: Open the data directories of earlier versions
        run: cargo test --locked --package gateway --test process -- 'upgrades::'
      - name: Run the event ring and the doorbell under weak memory ordering
        run: cargo test --locked --package sys --lib -- 'threads::'

  minimum-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - name: Install the rust-version of Cargo.toml
        run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml).0
          rustup toolchain install --profile minimal "$version"
          rustup default "$version"
      - uses: Swatinem/rust-cache@98c8021b550208e191a6a3145459bfc9fb29c4c0 # v2.8.0
      - run: cargo build --locked --all-targets

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - run: |
          tools=$(scripts/tools/install cargo-deny)
          "$tools/bin/cargo-deny" --locked --workspace check --config .deny.toml advisories

  package:
    name: package (${{ matrix.architecture }})
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    container:
      # The C library of Debian 12 is the oldest that the packages then run with.
      image: rust:1.95-bookworm
      # Docker's default profile denies io_uring, which the training of the programs needs.
      options: --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      - uses: Swatinem/rust-cache@98c8021b550208e191a6a3145459bfc9fb29c4c0 # v2.8.0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends cmake python3-venv zstd
      - run: rustup component add llvm-tools
      - run: scripts/package
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: packages-${{ matrix.architecture }}
          path: target/packages/
          if-no-files-found: error

  image:
    name: image (${{ matrix.architecture }})
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      # The Arm runner may have neither.
      - run: type buildah podman || { sudo apt-get update -qq && sudo apt-get install -y -qq buildah podman; }
      - name: Install the Rust that builds the packages
        run: rustup toolchain install --profile minimal 1.95 && rustup default 1.95
      - uses: Swatinem/rust-cache@98c8021b550208e191a6a3145459bfc9fb29c4c0 # v2.8.0
      - run: scripts/image
      - name: The image runs a sandbox
        run: |
          podman run --detach --publish 127.0.0.1:9004:9004 --env PORTCULLIS_SANDBOX_TOKEN=ci-sandbox-token \
            "oci-archive:$(echo target/packages/portcullis-[0-9]*.oci.tar)" sandbox --listen 0.0.0.0 --port 9000
          curl -fsS --retry 5 --retry-all-errors -H "Authorization: Bearer ci-sandbox-token" http://127.0.0.1:9004/status
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: images-${{ matrix.architecture }}
          path: target/packages/*.oci.tar
          if-no-files-found: error
