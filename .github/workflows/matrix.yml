# The fault matrix takes too long for every change. It runs as root, because some tests mount disks.
name: matrix
on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  matrix:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { api: v2, failover: etcd }
          - { api: v3, failover: etcd }
          - { api: v3, failover: quick }
    steps:
      - uses: actions/checkout@v5
      - run: tools/ci/in-debian.sh npm ci
      - run: tools/ci/in-debian.sh npm run matrix
        env:
          CORRAL_FAILOVER: ${{ matrix.failover }}
          CORRAL_API: ${{ matrix.api }}
      - uses: actions/upload-artifact@v4
        if: ${{ failure() }}
        with:
          name: test-results-${{ matrix.api }}-${{ matrix.failover }}
          path: test-results
