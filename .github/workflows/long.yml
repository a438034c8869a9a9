name: long

on:
  workflow_dispatch:
    inputs:
      parts:
        description: Steps to run, such as "long-sim long-lab"; all if empty

permissions:
  contents: read

concurrency: long

jobs:
  long:
    # An idle machine that is set up as tools/README.md describes for make long.
    runs-on: [self-hosted, linux]
    timeout-minutes: 480
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests build the last release
      - run: make long ${STEPS:+"PARTS=$STEPS"}
        env:
          STEPS: ${{ inputs.parts }}
