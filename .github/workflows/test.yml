name: test
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The base can be any number of commits back.
          fetch-depth: 0
      # .ci/run installs Kubernetes with micromamba.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/ci/in-debian.sh .ci/run
        env:
          # Scheduled runs, manual runs and releases have no base, and test everything.
          CORRAL_CI_BASE: ${{ github.event.pull_request.base.sha || (github.ref_type == 'branch' && github.event.before) || 'none' }}
