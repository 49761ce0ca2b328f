"""pkgpanda: the packages on a node, and the change from one active set of them to another.

The next set is made beside the current one, under names that end in .new. Then all units stop, the
current names get the end .old, and the new ones lose theirs. install_progress says how far that has
come, for a node that was cut off in the midst of it.
"""

import getopt
import grp
import json
import os
import pwd
import shutil
import signal
import subprocess
import sys

from . import node

HOME = "/opt/mesosphere"
PACKAGES, PROGRESS = f"{HOME}/packages", f"{HOME}/install_progress"
UNITS = "/etc/systemd/system"
WANTS, STAGED = f"{UNITS}/dcos.target.wants", ".unit.new"
TARGET = "[Unit]\nDescription=DC/OS (stand-in)\n[Install]\nWantedBy=multi-user.target\n"
LINKED = ("bin", "etc", "include", "lib")
# What makes a set the active one, in the order in which it is renamed.
NAMES = (
    *(f"{HOME}/{name}" for name in LINKED),
    WANTS,
    *(
        f"{HOME}/{name}"
        for name in ("environment", "environment.export", "active", "active.buildinfo.full.json")
    ),
)
FAULT = "/run/standin-fault"


def reach(step):
    """The end of a step. Who wrote its name into FAULT wants pkgpanda killed there, once."""
    try:
        with open(FAULT, encoding="ascii") as file:
            if file.read().strip() != step:
                return
    except FileNotFoundError:
        return
    os.remove(FAULT)
    os.kill(os.getpid(), signal.SIGKILL)


def entries(folder):
    return sorted(os.listdir(folder)) if os.path.isdir(folder) else []


def remove(path):
    """Removes a file or a folder, which may be gone."""
    if os.path.isdir(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.remove(path)


def name_of(package):
    return package.partition("--")[0]


def active():
    """The ids of the active packages."""
    folder = f"{HOME}/active"
    return sorted(os.path.basename(os.readlink(f"{folder}/{name}")) for name in os.listdir(folder))


# ---- fetch ----


def download(url, file):
    done = subprocess.run(
        [
            "curl",
            "--fail",
            "--silent",
            "--show-error",
            "--location",
            "--retry",
            "20",
            "--output",
            file,
            url,
        ],
        check=False,
        stderr=subprocess.PIPE,
        text=True,
    )
    if done.returncode:
        raise OSError(f"{url}: {done.stderr.strip()}")


def fetch(repository, package):
    """Unpacks a package of the web server; False when it is here already."""
    folder, archive = f"{PACKAGES}/{package}", f"/tmp/{package}.tar.xz"
    if os.path.exists(folder):
        return False
    remove(f"{folder}_tmp")
    try:
        download(f"{repository.rstrip('/')}/packages/{name_of(package)}/{package}.tar.xz", archive)
        os.makedirs(f"{folder}_tmp")
        reach("fetch")
        subprocess.run(["tar", "-xf", archive, "-C", f"{folder}_tmp"], check=True)
    finally:
        remove(archive)
    os.rename(f"{folder}_tmp", folder)
    return True


def fetch_all(repository, packages):
    for package in packages:
        print(f"\rFetching: {package}", end="", flush=True)
        try:
            if not fetch(repository, package):
                print("Package already added.")
        except (OSError, subprocess.CalledProcessError) as error:
            print(flush=True)
            raise OSError(f"Unable to fetch package {package}: {error}") from error
        print(f"\rFetched: {package}", flush=True)


# ---- activate ----


def link_tree(source, target):
    """Folders like those of a package, with a link for each of its files."""
    for folder, folders, names in os.walk(source):
        inner = target + folder[len(source) :]
        os.makedirs(inner, exist_ok=True)
        for name in (*names, *(name for name in folders if os.path.islink(f"{folder}/{name}"))):
            os.symlink(f"{folder}/{name}", f"{inner}/{name}")


def require(groups, users):
    """The groups must exist; users are made, all at once, because each useradd costs a second when
    emulated."""
    for name in groups:
        try:
            grp.getgrnam(name)
        except KeyError:
            node.fail(f"Validation Error: Group {name} does not exist on the system")
    known = {entry.pw_name for entry in pwd.getpwall()}
    missing = [name for name in users if name not in known]
    if missing and os.path.exists("/etc/mesosphere/manual_host_users"):
        node.fail(f"Validation Error: User {missing[0]} does not exist and may not be added")
    if missing:
        lines = "".join(f'u {name} - "DC/OS System User"\n' for name in missing)
        subprocess.run(["systemd-sysusers", "-"], input=lines, text=True, check=True)


def stage(packages):
    """Makes the next set beside the current one."""
    for name in NAMES:
        remove(f"{name}.new")
        remove(f"{name}.old")
    for name in entries(UNITS):
        if name.endswith(STAGED):
            os.remove(f"{UNITS}/{name}")
    for folder in (*NAMES[: len(LINKED) + 1], f"{HOME}/active"):
        os.makedirs(f"{folder}.new")
    variables = {"LD_LIBRARY_PATH": f"{HOME}/lib", "PATH": f"{HOME}/bin:/usr/bin:/bin:/sbin"}
    role, about = node.role(), {}
    for package in packages:
        path = f"{PACKAGES}/{package}"
        with open(f"{path}/pkginfo.json", encoding="ascii") as file:
            info = json.load(file)
        for name in info.get("requires", ()):
            if name not in map(name_of, packages):
                node.fail(f"Validation Error: Package {package} requires {name} but that is not in "
                          "the set of packages")
        require(info.get("groups", ()), info.get("users", ()))
        if info.get("state_directory"):
            state = f"/var/lib/dcos/{name_of(package)}"
            require((), [info["username"]])
            os.makedirs(state, exist_ok=True)
            subprocess.run(["chown", "-R", info["username"], state], check=True)
        for folder in LINKED:
            for source in (folder, f"{folder}_{role}"):
                link_tree(f"{path}/{source}", f"{HOME}/{folder}.new")
        for folder in ("dcos.target.wants", f"dcos.target.wants_{role}"):
            for unit in entries(f"{path}/{folder}"):
                shutil.copyfile(f"{path}/{folder}/{unit}", f"{UNITS}/{unit}{STAGED}")
                os.symlink(f"{UNITS}/{unit}", f"{WANTS}.new/{unit}")
        os.symlink(path, f"{HOME}/active.new/{name_of(package)}")
        variables |= info.get("environment", {})
        about[name_of(package)] = {"package_version": package.partition("--")[2]}
    # The only file in these folders that is not a link into a package.
    node.write(f"{HOME}/etc.new/dcos-service-configuration.json", json.dumps({"sysctl": {}}))
    exported = variables | {"PATH": f"{HOME}/bin:$PATH"}
    for name, text in (
        ("environment", "".join(f"{name}={value}\n" for name, value in variables.items())),
        (
            "environment.export",
            "".join(f'export {name}="{value}"\n' for name, value in exported.items()),
        ),
        ("active.buildinfo.full.json", json.dumps(about)),
    ):
        with open(f"{HOME}/{name}.new", "w", encoding="ascii") as file:
            file.write(text)


def systemctl(verb, *units, block):
    """The exit status of a verb, with or without waiting for what it begins."""
    return subprocess.run(
        ["systemctl", verb, *units, *([] if block else ["--no-block"])], check=False
    ).returncode


def swap(block, archive=True):
    """Puts the next set in the place of the current one, or goes on with that."""
    for name in NAMES:
        if not os.path.exists(f"{name}.new"):
            raise OSError(f"Unable to swap active packages. Needed file {name}.new doesn't exist.")
    if archive:
        record("archive")
        running = entries(WANTS)
        # 5: systemd does not know a unit, which then does not run.
        if running and (code := systemctl("stop", *running, block=block)) not in (0, 5):
            raise OSError(f"systemctl stop ended with {code}")
        remove("/run/dcos/await")  # what the waits remember of before
        reach("stop")
        for unit in running:  # also one that the operator has added
            remove(f"{UNITS}/{unit}")
        for name in NAMES:
            if os.path.exists(name):
                os.rename(name, f"{name}.old")
                reach("archive")
    record("move_new")
    for name in NAMES:
        os.rename(f"{name}.new", name)
        reach("move_new")
    for unit in entries(WANTS):
        os.rename(f"{UNITS}/{unit}{STAGED}", f"{UNITS}/{unit}")
    os.remove(PROGRESS)


def record(name):
    node.write(PROGRESS, json.dumps({"stage": name, "extension": ".new"}))


def activate(packages, block):
    """Makes these packages the active ones and starts their units. Nothing keeps two apart."""
    for package in packages:
        if not os.path.isdir(f"{PACKAGES}/{package}"):
            node.fail(f"Package Error: {package}")
    stage(packages)
    reach("build")
    swap(block)
    reach("swap")
    # enable also makes systemd read the new units.
    if systemctl("enable", "dcos.target", block=True) or systemctl(
        "start", "dcos.target", block=block
    ):
        raise OSError("dcos.target cannot be started")


# ---- the commands ----


def flag(name):
    with open(f"/etc/mesosphere/setup-flags/{name}", encoding="ascii") as file:
        return file.read().strip()


def setup(block):
    """At boot: what is left of the installation, or of a swap that was cut off."""
    if os.path.exists(f"{HOME}/bootstrap"):
        repository, listing = flag("repository-url"), "/tmp/package_list.json"
        download(
            f"{repository}/package_lists/{flag('cluster-package-list')}.package_list.json", listing
        )
        with open(listing, encoding="ascii") as file:
            packages = json.load(file)
        os.remove(listing)
        for package in packages:
            fetch(repository, package)
        node.write(f"{UNITS}/dcos.target", TARGET)
        # DC/OS ignores --no-block-systemd here (dcos/dcos, `setup` in pkgpanda/actions.py).
        activate(packages, block or node.has_real_timing())
        os.remove(f"{HOME}/bootstrap")
        node.log("DC/OS (stand-in) is set up")
    elif os.path.exists(PROGRESS):
        with open(PROGRESS, encoding="ascii") as file:
            swap(block, json.load(file)["stage"] == "archive")


def print_list():
    """Every package on the disk, active or not; versions of one name under it."""
    found = {}
    for package in entries(PACKAGES):
        found.setdefault(name_of(package), []).append(package)
    for name, packages in found.items():
        if len(packages) == 1:
            print(packages[0])
        else:
            print(f"{name}:", *(package.partition("--")[2] for package in packages), sep="\n  ")


def remove_all(packages):
    for package in packages:
        if package in active():
            node.fail(f"Validation Error: Refusing to remove active package {package}")
        there = os.path.isdir(f"{PACKAGES}/{package}")
        remove(f"{PACKAGES}/{package}")
        print(f"\rRemoving: {package}" + (f"\rRemoved: {package}" if there else ""))


def main(*arguments):
    try:
        options, (command, *packages) = getopt.gnu_getopt(
            arguments, "", ["repository-url=", "no-block-systemd"]
        )
    except (getopt.GetoptError, ValueError):
        command, options, packages = "", [], []
    options = dict(options)
    block = "--no-block-systemd" not in options
    commands = {
        "active": lambda: print(*active(), sep="\n"),
        "list": print_list,
        "setup": lambda: setup(block),
        "fetch": lambda: fetch_all(options["--repository-url"], packages),
        "activate": lambda: activate(packages, block),
        "remove": lambda: remove_all(packages),
    }
    if command not in commands or (command == "fetch") != ("--repository-url" in options):
        node.fail(
            f"usage: pkgpanda {'|'.join(commands)} "
            "[--repository-url=URL] [--no-block-systemd] [ID...]"
        )
    try:
        commands[command]()
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"ERROR: {error}", file=sys.stderr)
        sys.exit(1)
