name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(scripts/long-runs --list | grep -E '^nightly-|^(seeds|arbiters|upgrade|analysis|install|release)$' | jq -R . | jq -cs .)" >>"$GITHUB_OUTPUT"

  run:
    needs: parts
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - if: matrix.part == 'seeds' || matrix.part == 'arbiters' || matrix.part == 'release'
        uses: mamba-org/setup-micromamba@v2
      - if: matrix.part == 'arbiters'
        run: sudo apt-get update && sudo apt-get install -y pgbouncer
      - run: scripts/long-runs ${{ matrix.part }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v5 # a failure names its seed, which the next night does not repeat
        with:
          name: ${{ matrix.part }}
          path: |
            target/long-runs/
            **/target/*-reports/
