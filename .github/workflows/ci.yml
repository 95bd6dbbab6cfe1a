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
