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
        api: [v2, v3]
    steps:
      - uses: actions/checkout@v5
      - run: tools/in-debian.sh npm ci
      - run: tools/in-debian.sh npm run matrix
        env:
          CORRAL_API: ${{ matrix.api }}
      - uses: actions/upload-artifact@v4
        if: ${{ failure() }}
        with:
          name: test-results-${{ matrix.api }}
          path: test-results
