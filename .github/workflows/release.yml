# SPDX-License-Identifier: BSD-3-Clause
# Publishes a tag: the site and the apt repository on GitHub Pages, the images in GitHub's registry, and all other files
# as a release. CONTRIBUTING.md says what the publisher has to set up first.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  ci:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run
      minutes: 40
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /var/tmp
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git gpg gpg-agent make
      - uses: actions/checkout@v4
      - run: printenv APT_KEY | gpg --batch --import
        env:
          APT_KEY: ${{ secrets.APT_KEY }}
      - run: make release KEY="$(gpg --list-secret-keys --with-colons | grep -m 1 ^fpr | cut -d ':' -f 10)"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release
  publish:
    needs: [ci, build]
    runs-on: ubuntu-latest
    environment: github-pages
    permissions:
      contents: write
      id-token: write
      packages: write
      pages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - uses: actions/upload-pages-artifact@v3
        with:
          path: apt
      - uses: actions/deploy-pages@v4
      - name: Push the images
        run: |
          printenv GH_TOKEN | podman login --username "$GITHUB_ACTOR" --password-stdin ghcr.io
          podman manifest create arbiter
          for archive in quorate-arbiter-*.tar; do
            podman manifest add arbiter "docker-archive:$archive"
          done
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            podman manifest push --all arbiter "docker://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/quorate-arbiter:$tag"
          done
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md." NOTICES SHA256SUMS quorate* debug/*
