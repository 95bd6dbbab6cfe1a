# SPDX-License-Identifier: BSD-3-Clause
# The unit tests for Q_ARCH, arm64 or armhf, under emulation; for arm64 also the arbiter of the image that `make packages-cross` has made.
# Each needs a tree of its own, because Debian cannot install the libraries of both. Needs the statically linked emulator of Debian 13.

emulated() { chroot --userspec=5403:5403 /image /qemu-aarch64 "/usr/bin/$@"; }
arbiter_runs() {
    mkdir /image
    tar -xOf build/packages-arm64/quorate-arbiter-arm64.tar layer.tar.gz | tar -xz -C /image
    cp "$(command -v qemu-aarch64)" /image
    mount --rbind /dev /image/dev
    mount -t proc proc /image/proc
    mkdir -m 777 /image/var/lib/corosync-qnetd/{certificates,run}
    emulated corosync-qnetd-certutil -i
    emulated corosync-qnetd -f &
    timeout 60 bash -c 'until [[ -S /image/var/lib/corosync-qnetd/run/corosync-qnetd.sock ]]; do sleep 0.2; done'
    emulated corosync-qnetd-tool -s && emulated corosync-qnetd-tool -H && wait $!
}
compiles() (
    ./autogen.sh && mkdir "build-$1" && cd "build-$1" && ../configure -q --host="$2" --enable-werror && make tests.list &&
        make -j"$(nproc)" all $(awk '$1 == "unit" { print $2 }' tests.list)
)

if [[ $Q_ARCH == arm64 ]]; then
    compiler=aarch64-linux-gnu emulator=qemu-aarch64
    ok "the image for arm64 has an arbiter that runs" arbiter_runs
else
    compiler=arm-linux-gnueabihf emulator=qemu-arm
fi
ok "compiler and libraries for $Q_ARCH" .ci/packages "$Q_ARCH"
ok "the programs compile for $Q_ARCH" compiles "$Q_ARCH" "$compiler"
ok "the unit tests pass on $Q_ARCH" env Q_EMULATOR="$emulator" tests/run.py --suites unit "build-$Q_ARCH"
