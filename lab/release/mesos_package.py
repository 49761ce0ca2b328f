"""Builds the DC/OS package `mesos`: Apache's library, and what it needs to load on Debian 12."""

import subprocess
import tempfile
import zipfile
from pathlib import Path

import archive

STUBS = Path(__file__).resolve().parent / "stubs"
STUBBED = (
    "libapr-1.so.0",
    "libcrypto.so.1.0.0",
    "libcurl.so.4",
    "libevent_openssl-2.0.so.5",
    "libsasl2.so.2",
    "libssl.so.1.0.0",
    "libsvn_delta-1.so.1",
    "libsvn_subr-1.so.1",
)
# Mesos 1.5.3 and 1.7.3 run their event loop on libevent 2.0; Debian's 2.1 takes its place.
LIBEVENT = {  # Debian package: its library, the name that Mesos asks for
    "libevent-core-2.1-7": ("libevent_core-2.1.so.7", "libevent-2.0.so.5"),
    "libevent-pthreads-2.1-7": ("libevent_pthreads-2.1.so.7", "libevent_pthreads-2.0.so.5"),
}


def build(egg: Path, debian_root: Path) -> bytes:
    """The package's archive. `debian_root` holds the unpacked packages of LIBEVENT."""
    with tempfile.TemporaryDirectory() as directory:
        library, stubs = Path(directory, "libmesos.so"), Path(directory, "stubs.so")
        with zipfile.ZipFile(egg) as zipped:
            library.write_bytes(zipped.read("mesos/scheduler/_scheduler.so"))
        subprocess.run(["strip", library], check=True)
        options = ["-shared", "-fPIC", "-nostdlib", "-s", "-Wl,--version-script=versions.map"]
        subprocess.run(["gcc", *options, "-o", stubs, "stubs.c"], check=True, cwd=STUBS)
        contents = {path.name: path.read_bytes() for path in (library, stubs)}
    links = dict.fromkeys(STUBBED, stubs.name)
    for name, alias in LIBEVENT.values():
        contents[name] = (debian_root / "usr/lib/x86_64-linux-gnu" / name).read_bytes()
        links[alias] = name
    files = {f"libexec/{name}": (data, 0o644) for name, data in contents.items()}
    files["pkginfo.json"] = (b"{}", 0o644)
    tar: bytes = archive.tar(files, {f"libexec/{name}": target for name, target in links.items()})
    # Every emulated node unpacks this, and zstd does that several times faster than xz. The file
    # keeps pkgpanda's suffix .tar.xz; tar detects the format.
    zstd = ["zstd", "-6", "--long=23", "--single-thread", "--stdout"]
    return subprocess.run(zstd, input=tar, stdout=subprocess.PIPE, check=True).stdout
