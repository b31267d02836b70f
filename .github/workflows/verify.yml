name: verify

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    # ./verify --all installs Debian's builds of the peers, and its tests create network namespaces.
    container:
      image: debian:bookworm
      options: --privileged --init
    env:
      LC_ALL: C.UTF-8
    steps:
      - name: Install what the actions need
        run: apt-get -qq update && apt-get -qq install -y --no-install-recommends ca-certificates curl git
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: actions/setup-go@v6 # newer than Debian's, for btcd
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: test-reports
          path: |
            target/verify/
            **/target/*-reports/

  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: mamba-org/setup-micromamba@v2
      - run: scripts/site # fails on a broken link
      - uses: actions/upload-artifact@v5
        with:
          name: site
          path: target/site/
