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
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # The cluster with many workers runs once on each runtime, because fleet uses only the v2 API.
        include:
          - { runtime: process, api: v2, failover: etcd, workers: 50 }
          - { runtime: process, api: v3, failover: etcd, workers: 0 }
          - { runtime: process, api: v3, failover: quick, workers: 0 }
          - { runtime: docker, api: v3, failover: etcd, workers: 50 }
    steps:
      - uses: actions/checkout@v5
      # Ubuntu's AppArmor denies user namespaces to ordinary users, even in a privileged container.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: tools/ci/in-debian.sh .ci/run matrix --runtime ${{ matrix.runtime }} --api ${{ matrix.api }} --failover ${{ matrix.failover }} --workers ${{ matrix.workers }}
      - uses: actions/upload-artifact@v7
        if: ${{ failure() }}
        with:
          name: test-results-${{ matrix.runtime }}-${{ matrix.api }}-${{ matrix.failover }}
          path: test-results
