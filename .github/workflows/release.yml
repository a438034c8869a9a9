name: release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # git describe names the version
      - uses: actions/setup-go@v7
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: 22
      - run: make dist
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes bin/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
