name: nightly
on:
  schedule:
    - cron: '37 1 * * *'
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v5
      # .ci/run installs Kubernetes and actionlint with micromamba.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Ubuntu's AppArmor denies user namespaces to ordinary users, even in a privileged container.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: tools/ci/in-debian.sh .ci/run nightly --shard ${{ matrix.shard }}
