name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The lab needs Debian's browsers, root, network namespaces and /dev/net/tun.
    container:
      image: debian:bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - run: |
          apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests build the last release
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: actions/setup-node@v7
        with:
          node-version: 22
      - run: make ci
