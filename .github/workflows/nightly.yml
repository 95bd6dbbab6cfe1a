# SPDX-License-Identifier: BSD-3-Clause
# Runs what .ci/run leaves out. Checked with actionlint, but not yet run on GitHub.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        command:
          - make check-all
          - make tidy
          - make deps all CFLAGS='-O3 -flto=auto'
          - make test-build distcheck
          - make soak NAME=mixes
          - make soak NAME=sanitizers
          - make soak NAME=threads
          - make soak NAME=accidents MINUTES=20
          - make soak NAME=sim
          - make soak NAME=model
          - make soak NAME=mutants
          - make soak NAME=fuzz MINUTES=4
          - make soak NAME=truth
          - make soak NAME=static ARCHS=amd64
          - make soak NAME=image
          - make soak NAME=debian
          - make soak NAME=arbiter-only
    uses: ./.github/workflows/debian.yml
    with:
      command: ${{ matrix.command }}
      minutes: 180
