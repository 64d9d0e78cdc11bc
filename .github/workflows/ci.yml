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
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests unpack Debian's packages, and mount file systems to build images.
    container:
      image: rust:1.95-bookworm
      options: --privileged --init
      volumes: ["/usr/local/lib/android:/unused"]
    steps:
      - name: Free the 30 GB of disk that a run needs
        run: find /unused -mindepth 1 -delete
      - run: apt-get update && apt-get install --yes python3-pip python3-venv
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: actions/checkout@v5
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: cargo run --profile quick -- demo
      - run: cargo xtask test
