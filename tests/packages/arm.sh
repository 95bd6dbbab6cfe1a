# SPDX-License-Identifier: BSD-3-Clause
# The unit tests for Q_ARCH, arm64 or armhf, under emulation.
# Each needs a tree of its own, because Debian cannot install the libraries of both. Needs the statically linked emulator of Debian 13.

compiles() (
    ./autogen.sh && mkdir "build-$1" && cd "build-$1" && ../configure -q --host="$2" --enable-werror && make tests.list &&
        make -j"$(nproc)" all $(awk '$1 == "unit" { print $2 }' tests.list)
)

if [[ $Q_ARCH == arm64 ]]; then
    compiler=aarch64-linux-gnu emulator=qemu-aarch64
else
    compiler=arm-linux-gnueabihf emulator=qemu-arm
fi
ok "compiler and libraries for $Q_ARCH" .ci/packages "$Q_ARCH"
ok "the programs compile for $Q_ARCH" compiles "$Q_ARCH" "$compiler"
ok "the unit tests pass on $Q_ARCH" env Q_EMULATOR="$emulator" tests/run.py --suites unit "build-$Q_ARCH"
