#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Converts between a corpus, tests/fuzz/corpus/TARGET.hex, and the separate files that libFuzzer needs.

    corpus.py add TARGET FILE...  adds inputs, each under its file name
    corpus.py unpack TARGET DIR   writes each input to a file in DIR
    corpus.py pack TARGET DIR     replaces the unnamed inputs with the files in DIR; named inputs stay

A corpus has one input per line: its name, a space, and its bytes in hexadecimal. An input counts as unnamed if it still
has the SHA-1 that libFuzzer gave it as a name.
"""
import re
import sys
from pathlib import Path


def is_named(name):
    return not re.fullmatch(r"[0-9a-f]{40}", name)


def load(corpus):
    """{name: bytes}. A new target has no corpus yet."""
    lines = corpus.read_text().splitlines() if corpus.exists() else []
    return {name: bytes.fromhex(digits) for name, _, digits in (line.partition(" ") for line in lines)}


def save(corpus, inputs, files):
    """Writes the inputs and the files, without unnamed copies of named inputs."""
    for file in files:
        if re.search(r"\s", file.name):
            sys.exit(f"{file}: the name of an input must not contain spaces")
        inputs[file.name] = file.read_bytes()
    named = {data for name, data in inputs.items() if is_named(name)}
    kept = sorted(name for name, data in inputs.items() if is_named(name) or data not in named)
    corpus.write_text("".join(f"{name} {inputs[name].hex()}".rstrip() + "\n" for name in kept))


def main():
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    command, target, *paths = sys.argv[1:]
    paths = [Path(path) for path in paths]
    corpus = Path(__file__).parent / "corpus" / f"{target}.hex"
    inputs = load(corpus)
    if command == "add":
        save(corpus, inputs, paths)
    elif command == "pack" and len(paths) == 1:
        save(corpus, {name: data for name, data in inputs.items() if is_named(name)}, paths[0].iterdir())
    elif command == "unpack" and len(paths) == 1:
        paths[0].mkdir(parents=True, exist_ok=True)
        for name, data in inputs.items():
            (paths[0] / name).write_bytes(data)
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
