# This workflow is separate from test.yml, so that a failure on macOS does not block a release.
name: macos
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26.15.1
      - run: npm ci
      # The runner has no Docker, so the smoke test of the default cluster is skipped.
      - name: corral try on the example, before and after its fix
        run: npm run test -- --project smoke
      - name: Quick tests
        if: ${{ !cancelled() }}
        run: npm run test -- --project quick --project quick-isolated
      - name: Unit tests of the gate
        if: ${{ !cancelled() }}
        run: node tools/testing/test.js gate .unit.
      - name: Contract tests with Apple's ps, lsof and netstat
        if: ${{ !cancelled() }}
        run: node tools/testing/test.js slow packages/kit/test/system packages/kit/test/processes
