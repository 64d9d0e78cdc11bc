name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  archive:
    strategy:
      matrix:
        # The older the container's system, the older the glibc that its programs run with.
        include:
          - { system: ubuntu-24.04, container: "buildpack-deps:22.04" }
          - { system: ubuntu-24.04-arm, container: "buildpack-deps:22.04" }
          - { system: macos-15, container: "" }
    runs-on: ${{ matrix.system }}
    container: ${{ matrix.container }}
    timeout-minutes: 180
    steps:
      - name: Install what the container lacks
        if: matrix.container != ''
        shell: bash
        run: |
          apt-get update
          apt-get install --yes python3-pip python3-venv zstd
          curl --proto '=https' --silent --show-error --fail https://sh.rustup.rs | sh -s -- -y --default-toolchain none
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: cargo xtask dist
      - uses: actions/upload-artifact@v5
        with:
          name: archive-${{ matrix.system }}
          path: target/dist/*.tar.gz
          if-no-files-found: error

  draft:
    needs: [checks, archive]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          pattern: archive-*
          merge-multiple: true
      - name: Take the functions' zips out of an archive
        run: tar --extract --file sn17-*-x86_64-unknown-linux-gnu.tar.gz --wildcards '*.zip' --transform 's|.*/|function-|'
      - run: sha256sum -- *.tar.gz *.zip >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
