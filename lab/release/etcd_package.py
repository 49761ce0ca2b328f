"""Builds the DC/OS package `etcd` from Debian's programs, which need only the C library."""

import json
import subprocess
from pathlib import Path

import archive

PROGRAMS = {"etcd-server": "etcd", "etcd-client": "etcdctl"}  # by Debian package


def build(debian_root: Path) -> bytes:
    """The package's archive. `debian_root` holds the unpacked packages of PROGRAMS."""
    files = {
        f"bin/{name}": ((debian_root / "usr/bin" / name).read_bytes(), 0o755)
        for name in PROGRAMS.values()
    }
    about = {"username": "dcos_etcd", "state_directory": True}
    files["pkginfo.json"] = (json.dumps(about).encode(), 0o644)
    tar: bytes = archive.tar(files)
    # zstd for the same reason as in mesos_package.py. The programs share much of their code, which
    # a window of 32 MiB finds.
    zstd = ["zstd", "-6", "--long=25", "--single-thread", "--stdout"]
    return subprocess.run(zstd, input=tar, stdout=subprocess.PIPE, check=True).stdout
