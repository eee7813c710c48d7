# Runs each part of .ci/run in a job of its own. A test in tests/ci compares the parts here with those in the script.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 4 * * 1" # vulnerabilities are also published while nothing changes

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # The script installs Debian packages, and so needs root. On Ubuntu, chromium would be a snap.
  debian:
    runs-on: ubuntu-24.04
    container:
      image: golang:1.26-bookworm
      options: --init # reaps the orphans of the processes that tests kill
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        parts:
          - test
          - race
          - s3 e2e
          - generated
          - types
          - python
          - platform
          - console
          - postgres
          - nginx
          - lint
          - full
          - release
          - sim
          - modules
          - vulnerabilities
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # some checks read earlier commits
          persist-credentials: false
      - name: Let root use the checkout of the runner's user
        run: git config --global --add safe.directory '*'
      - name: Fetch the JSON Schema test suite
        if: matrix.parts == 'test'
        run: |
          git clone https://github.com/json-schema-org/JSON-Schema-Test-Suite /tmp/suite
          git -C /tmp/suite checkout 44401e0c
          git -C /tmp/suite sparse-checkout set tests/draft2020-12 tests/draft7
          echo TEST_WEIR_JSON_SCHEMA_SUITE=/tmp/suite/tests >>"$GITHUB_ENV"
      - run: .ci/run ${{ matrix.parts }}

  # These parts need Docker, network namespaces or loop devices, which a container does not have.
  host:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        parts:
          - jepsen
          - smoke
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.26"
          cache: false # root has its own caches
      - run: sudo env "PATH=$PATH" CI=true .ci/run ${{ matrix.parts }}
