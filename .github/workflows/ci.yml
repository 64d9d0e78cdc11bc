name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  linux:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job:
          - product
          - lint
          - guards
          - aws
          - worker
          - spin
          - aws-operations
          - edges-compile
          - edges
          - images
          - long
          - clients
          - tools
          - manual
          - zips
          - archive
          - images-shipped
        release:
          - ${{ github.ref_type == 'tag' }}
        # Optimised builds take hours, so only a release runs them.
        exclude:
          - { job: zips, release: false }
          - { job: archive, release: false }
          - { job: images-shipped, release: false }
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.release && 240 || 90 }}
    # The tests unpack Debian's packages, and mount file systems to build images.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
        - /opt/hostedtoolcache:/unused/tools
    steps:
      - name: Free the disk that a build needs
        run: find /unused -mindepth 2 -delete && df -h .
      - run: apt-get update && apt-get install --yes python3-pip python3-venv zstd
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/checkout@v5
      - name: Cache others' compiled crates
        uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.job }}
          # Every branch can read main's cache, and caches of their own would push it out.
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - name: Cache the edges' tools, which take minutes to compile
        if: matrix.job == 'edges' || matrix.job == 'worker'
        uses: actions/cache@v4
        with:
          path: ~/.cache/sn17
          key: edge-tools-${{ hashFiles('xtask/src/edge/*.rs', 'edge/worker/package-lock.json') }}
      - run: .ci/run ${{ matrix.job }}
      - name: Keep the test reports
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v5
        with:
          name: report-${{ matrix.job }}
          path: target/report
      - name: Show the disk that is left
        if: always()
        run: df -h .

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo run -- demo
      - run: cargo test
