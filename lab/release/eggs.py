"""Downloads Apache's mesos.scheduler eggs, whose library holds the whole Mesos master and agent."""

import ast
import hashlib
import http.client
import os
import re
import subprocess
import sys
import tempfile
import time
import warnings
from pathlib import Path

SHA256 = {
    "1.5.3": "c69875ca2a003ae06f4f7793462f16f26aa104c61c1c98ab3fcf30064c31ef2c",
    "1.7.3": "1615fed2bedb92bf54d24e66b0d1315cdd2ccc658ccda1bc23f115d678089e6d",
    "1.8.1": "2a5823ac95da83537adcb3bafced5c505b96da8b09986acacd9c73424969f066",
    "1.9.0": "48df4dba68ad3830930885199f34a415759b84d03e9a2cd6118c34405dbb6562",
    "1.10.0": "99bce824f0abf2c8e22a5bc4107e2286592160386475b461b19f898de16edd2d",
    "1.11.0": "4940ebb70894ee004cf8a12b7b66b52a351be1070ec2a4e6f7dae4ec04f8cb61",
}
RETRY_SECONDS = (2, 10)


class EggError(Exception):
    """The egg cannot be had; the message is for the user."""


def pip_settings() -> dict[str, str]:
    """The options of `pip download`, from pip's environment variables and configuration files."""
    listing = subprocess.run(
        [sys.executable, "-m", "pip", "config", "list"], check=True, capture_output=True, text=True
    )
    entries = re.findall(r"^([^.]+)\.([^=]+)=(.*)$", listing.stdout, re.MULTILINE)
    return {
        name: ast.literal_eval(value)
        for wanted in ("global", "download", ":env:")  # as in pip, a later one overrides
        for section, name, value in entries
        if section == wanted
    }


def download(version: str, directory: str, settings: dict[str, str]) -> Path:
    """One attempt. pip refuses eggs, so setuptools' index client runs with pip's settings."""
    with warnings.catch_warnings(action="ignore"):
        from pkg_resources import Requirement
        from setuptools.errors import BaseError
        from setuptools.package_index import PackageIndex

    if certificates := settings.get("cert"):
        os.environ["SSL_CERT_FILE"] = certificates
    url = settings.get("index-url")
    index = PackageIndex(
        **({"index_url": url} if url else {}), python="2.7", platform="linux-x86_64", search_path=[]
    )
    requirement = Requirement.parse(f"mesos.scheduler=={version}")
    # The client would otherwise answer a miss by downloading the list of all packages.
    index.scan_all = lambda *_: None
    try:
        found = index.fetch_distribution(requirement, directory, force_scan=True)
    except (BaseError, http.client.HTTPException) as error:
        raise OSError(error) from error
    if found is None:
        raise OSError("the package index is unreachable or does not list it")
    return Path(found.location)


def verify(egg: Path, version: str) -> None:
    actual = hashlib.sha256(egg.read_bytes()).hexdigest()
    if actual != SHA256[version]:
        raise EggError(f"checksum mismatch: expected SHA-256 {SHA256[version]}, got {actual}")


def fetch(version: str, cache: Path) -> Path:
    """The verified egg of a Mesos version, from the cache or else from the package index."""
    machine = os.uname().machine
    if machine != "x86_64":
        raise EggError(f"Mesos is published for x86-64 only, and this machine is {machine}")
    egg = cache / f"mesos-{version}.egg"
    if egg.exists():
        try:
            verify(egg, version)
            return egg
        except EggError as error:
            print(f"{egg}: {error}; downloading it again", file=sys.stderr)
    pauses, settings = list(RETRY_SECONDS), pip_settings()
    while True:
        with tempfile.TemporaryDirectory(dir=cache, prefix="mesos-download.") as directory:
            try:
                downloaded = download(version, directory, settings)
                verify(downloaded, version)
                return downloaded.replace(egg)
            except (OSError, EggError) as error:  # a truncated download is a mismatch, too
                message = f"cannot download mesos.scheduler {version}: {error}"
        if not pauses:
            raise EggError(message)
        print(f"{message}; retrying in {pauses[0]} s", file=sys.stderr)
        time.sleep(pauses.pop(0))
