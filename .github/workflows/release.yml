name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  name:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: tools/release/publish.sh name
  test:
    uses: ./.github/workflows/test.yml
  nightly:
    uses: ./.github/workflows/nightly.yml
  archives:
    needs: [name, test, nightly]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26.15.1
      - run: npm ci
      - run: tools/release/publish.sh archives
        env:
          GH_TOKEN: ${{ github.token }}
  image:
    needs: [name, test, nightly]
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26.15.1
      - run: npm ci
      - run: tools/release/publish.sh image
        env:
          GH_TOKEN: ${{ github.token }}
  images:
    needs: image
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
      - run: tools/release/publish.sh images
        env:
          GH_TOKEN: ${{ github.token }}
  package:
    # npm never accepts a version twice, so this job runs only after everything else has succeeded.
    needs: [archives, images]
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      # Trusted publishing authenticates with the run's OIDC token, which also signs the provenance.
      id-token: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26.15.1
      - run: npm ci
      - run: tools/release/publish.sh package
