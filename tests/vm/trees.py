# SPDX-License-Identifier: BSD-3-Clause
"""Makes the Debian trees from which machines boot, for this machine's release or Q_RELEASE, and caches them in
build-vm/.
"""
import fcntl
import os
import platform
import shutil
import subprocess

import pytest

from build_info import SRC
from lab.wait import Failure

DIRECTORY = SRC / "build-vm"
PACKAGES = SRC / "build" / ("packages-" + os.environ["Q_RELEASE"] if os.environ.get("Q_RELEASE") else "packages")
RELEASE = os.environ.get("Q_RELEASE") or platform.freedesktop_os_release()["VERSION_CODENAME"]


def say(text):
    print(f"# {text}", flush=True)


def call(*command, log=None):
    with open(log, "ab") if log else open(os.devnull, "wb") as out:
        if (
            subprocess.run(
                [str(word) for word in command],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                check=False,
            ).returncode
            != 0
        ):
            raise Failure(f"failed: {' '.join(str(word) for word in command[:4])} ...; see {log}")


def need(program, package):
    if not shutil.which(program):
        pytest.skip(f"{program} is missing: apt-get install --no-install-recommends {package}")


def ours_depend():
    """The names of Debian's libraries that our packages need: for machines without a network."""
    names = set()
    for package in PACKAGES.rglob("*.deb"):
        text = subprocess.run(
            ["dpkg-deb", "--field", package, "Depends"], stdout=subprocess.PIPE, text=True, check=True
        ).stdout
        names |= {name.split()[0] for name in text.split(",") if name.strip()}
    if not names:
        raise Failure(f"{PACKAGES} is empty: see tests/vm/README.md")
    return sorted(name for name in names if name.startswith("lib"))


def base(name, packages, also_as_files=()):
    """A tree with these Debian packages but none of our programs. With `also_as_files`, apt can install these again
    without a network."""
    tree = DIRECTORY / f"base-{RELEASE}-{name}"
    made_of = tree.with_suffix(".packages")
    wanted = [*packages, *also_as_files]
    with open(tree.with_suffix(".lock"), "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another scenario may be making the same tree
        if not made_of.exists() or made_of.read_text().split() != wanted:
            made_of.unlink(missing_ok=True)
            _bootstrap(tree, packages, also_as_files)
            made_of.write_text("\n".join(wanted))
    return tree


def _bootstrap(tree, packages, also_as_files):
    need("mmdebstrap", "mmdebstrap")
    say(f"{tree.name}: installing {len(packages)} packages and what they need, once; two minutes")
    shutil.rmtree(tree, ignore_errors=True)
    log = DIRECTORY / f"{tree.name}.log"
    log.unlink(missing_ok=True)
    keep = (
        [
            "--skip=cleanup/apt/lists,cleanup/apt/cache",
            '--customize-hook=chroot "$1" apt-get install -y --download-only ' + " ".join(also_as_files),
        ]
        if also_as_files
        else []
    )
    call(
        "mmdebstrap",
        "--variant=apt",
        "--mode=root",
        "--dpkgopt=force-unsafe-io",
        "--include=" + ",".join(packages),
        *keep,
        RELEASE,
        tree,
        f"deb http://deb.debian.org/debian {RELEASE} main",
        f"deb http://deb.debian.org/debian-security {RELEASE}-security main",
        log=log,
    )
