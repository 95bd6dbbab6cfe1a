# SPDX-License-Identifier: BSD-3-Clause
# Runs .ci/run for every push and pull request. Checked with actionlint, but not yet run on GitHub.
name: CI
on: [push, pull_request]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run
      minutes: 40
  # The README's commands on a machine that is not Debian, and has a lot installed already.
  ubuntu:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: sudo make demo
      - run: sudo make check CI=true
