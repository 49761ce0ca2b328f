"""Builds the packages that make the realistic release as costly to install as DC/OS."""

import random

import archive

# Of all these packages together. Emulated, unpacking is then about two thirds of a node's
# installation, from the start of dcos_install.sh until the node's services run.
UNPACKED_MIB = 160
# (packages, relative size of each). With the stand-in's own five there are 70, as in DC/OS.
SIZE_CLASSES = ((2, 160), (5, 48), (14, 10), (44, 1))
FILE_BYTES, FEWEST_FILES = 256 << 10, 4
# Larger than the dictionary of archive.tar_xz, so that xz does not find the repetitions.
SAMPLE_BYTES = 4 << 20


def sample() -> bytes:
    """Random words with Zipf's frequencies, which xz compresses about 3.5:1, like programs."""
    generator = random.Random(0)
    words = [generator.randbytes(generator.randint(4, 12)) for _ in range(4096)]
    weights = [1 / rank for rank in range(1, len(words) + 1)]
    return b"".join(generator.choices(words, weights, k=SAMPLE_BYTES // 4))[:SAMPLE_BYTES]


def package(content: bytes, size: int) -> bytes:
    """The archive of a package of `size` bytes. pkgpanda links nothing in share/."""
    data = content * (size // len(content) + 1)
    count = max(FEWEST_FILES, size // FILE_BYTES)
    each = size // count
    files = {
        f"share/{index:05}": (data[index * each : (index + 1) * each], 0o644)
        for index in range(count)
    }
    packed: bytes = archive.tar_xz(files | {"pkginfo.json": (b"{}", 0o644)})
    return packed


def build() -> dict[str, bytes]:
    """The archives by package name. Those of one size class are the same bytes."""
    content = sample()
    unit = (UNPACKED_MIB << 20) // sum(count * size for count, size in SIZE_CLASSES)
    archives: list[bytes] = []
    for count, size in SIZE_CLASSES:
        archives += [package(content, size * unit)] * count
    return {f"filler-{number:02}": data for number, data in enumerate(archives, 1)}
