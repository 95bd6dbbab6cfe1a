# SPDX-License-Identifier: BSD-3-Clause
# Runs one command as root on Debian 12. The container is privileged, because the tests make namespaces and mounts.
name: Debian
on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      minutes:
        type: number
        required: true
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # Volumes, because the lab's overlays cannot write to the container's own overlay file system.
      options: --privileged --init --shm-size=1g --volume /tmp --volume /var/tmp
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
      - run: ${{ inputs.command }}
