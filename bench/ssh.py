"""A command and a file on many hosts: one real sshd on all addresses of a network of its own."""

import contextlib
import ctypes
import functools
import ipaddress
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import tempfile
import time

from measuring import DCOSFORGE, HERE, TOOLS, Cost, install, said

FIGURES = ["wall"]
AT_ONCE = 64
AGAIN = "dcosforge, imported, second command"
PACKAGES = ["openssh-server", "openssh-client", "gcc", "libssh2-1-dev", "libssl-dev", "iproute2",
            "pkg-config", "python3-venv"]
LIBRARIES = ["asyncssh", "parallel-ssh", "pyinfra", "ansible-core", "clustershell"]

SSHD = """\
HostKey {0}/host
AuthorizedKeysFile {0}/user.pub
StrictModes no
UsePAM no
PidFile none
PermitRootLogin yes
MaxStartups 2000
Subsystem sftp /usr/lib/openssh/sftp-server
# bash reads no start-up file then: they differ from machine to machine.
SetEnv SHLVL=2
# Hosts that get a file have a folder each.
Match LocalAddress 10.2.0.0/16
  ForceCommand /bin/sh {0}/own-folder
"""
OWN_FOLDER = """\
own=${{SSH_CONNECTION% *}}
own={0}/files/${{own##* }}
mkdir -p "$own"
cd "$own"
exec /bin/sh -c "$SSH_ORIGINAL_COMMAND"
"""
# The key exchange that dcosforge prefers, not OpenSSH's post-quantum one.
SSH = """\
User root
IdentityFile {0}/user
UserKnownHostsFile {0}/known_hosts
KexAlgorithms curve25519-sha256
BatchMode yes
LogLevel ERROR
"""
CLUSTER = """\
version: 1
cluster: bench
network: {{cidr: 10.0.0.0/8}}
nodes:
  - {{names: n0001, role: bootstrap, address: {0}}}
  - {{names: n0002, role: master, address: {1}}}
  - {{names: "n[0003-{2:04}]", role: agent, address: {3}}}
"""


@contextlib.contextmanager
def servers():
    """A folder in memory with keys and settings, and sshd on every address of a new network."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as path:
        folder = pathlib.Path(path)
        for key in ("user", "host"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key],
                           check=True)
        for name, text in {"sshd_config": SSHD, "own-folder": OWN_FOLDER, "ssh_config": SSH,
                           "known_hosts": "* " + (folder / "host.pub").read_text()}.items():
            (folder / name).write_text(text.format(folder))
        new_network = 0x40000000  # CLONE_NEWNET of <sched.h>
        if ctypes.CDLL(None).unshare(new_network) != 0:
            raise PermissionError("a network of its own needs root")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "route", "add", "local", "10.0.0.0/8", "dev", "lo"], check=True)
        pathlib.Path("/run/sshd").mkdir(exist_ok=True)
        with open(folder / "log", "w") as log:
            server = subprocess.Popen(["/usr/sbin/sshd", "-D", "-e", "-f", folder / "sshd_config"],
                                      stderr=log)
        try:
            while "Server listening" not in (folder / "log").read_text():
                time.sleep(0.05)
            yield folder
        finally:
            server.terminate()
            server.wait()


def write_hosts(folder, first, count):
    """Writes cluster file, state folder and lists of so many hosts; gives folder and addresses."""
    hosts = [str(ipaddress.IPv4Address(first) + index) for index in range(count)]
    place = folder / first
    (place / "bench/hosts").mkdir(parents=True)
    shutil.copy(folder / "user", place / "bench/id_ed25519")
    for index in range(count):
        shutil.copy(folder / "host", place / f"bench/hosts/n{index + 1:04}-1")
    for path in (place, place / "bench", place / "bench/hosts"):
        path.chmod(0o700)
    (place / "cluster.yaml").write_text(CLUSTER.format(hosts[0], hosts[1], count, hosts[2]))
    (place / "imported.yaml").write_text(
        (place / "cluster.yaml").read_text()
        + f"imported: {{cluster_id: bench, ssh: {{config_file: {folder}/ssh_config}}}}\n")
    (place / "hosts").write_text("\n".join(hosts))
    (place / "hosts.py").write_text(f"hosts = {hosts}\n")
    return place, hosts


def clients(folder, first, count, file=None):
    """{name: its command line} for `true` on so many hosts, or to put a file to each."""
    place, hosts = write_hosts(folder, first, count)
    config = f"-F {folder}/ssh_config"
    floor = [folder / "floor", folder, first, count]
    forge = [DCOSFORGE, "cp" if file else "exec", "-c", place / "cluster.yaml",
             "--state-dir", place]
    xargs = ["xargs", "-a", place / "hosts", "-P", AT_ONCE, "-I{}"]
    peers = [TOOLS / "python", HERE / "peers.py"]
    clush = [TOOLS / "clush", "-S", "-q", "-f", AT_ONCE, "--hostfile", place / "hosts",
             "-o", config]
    pyinfra = [TOOLS / "pyinfra", "-y", "--parallel", AT_ONCE, "--user", "root",
               "--key", folder / "user", "--data", f"ssh_known_hosts_file={folder}/known_hosts",
               place / "hosts.py"]
    ansible = ["env", f"PATH={TOOLS}:/usr/bin:/bin", f"ANSIBLE_HOME={place}",
               f"ANSIBLE_SSH_ARGS={config} -o ControlMaster=auto -o ControlPersist=2s",
               "ansible", "all", "-i", ",".join(hosts) + ",", "-f", AT_ONCE,
               "-e", "ansible_python_interpreter=/usr/bin/python3"]
    if file:
        library = [folder, ",".join(hosts), file, "file"]
        return {
            "C and libssh2": [*floor, AT_ONCE, file, "file"],
            "dcosforge": [*forge, file, f"n[0001-{count:04}]:file"],
            "asyncssh": [*peers, "asyncssh", *library],
            "parallel-ssh": [*peers, "parallel-ssh", *library],
            "OpenSSH and xargs": [*xargs, "scp", "-q", *config.split(), file, "{}:file"],
            "pyinfra": [*pyinfra, "files.put", file, "file"],
            "ClusterShell": [*clush, "--copy", file, "--dest", "file"],
            "Ansible": [*ansible, "-m", "copy", "-a", f"src={file} dest=file"],
        }
    library = [folder, ",".join(hosts)]
    commands = {
        "C and libssh2": [*floor, AT_ONCE],
        "dcosforge": [*forge, "--all", "--", "true"],
        "dcosforge, imported": [DCOSFORGE, "exec", "-c", place / "imported.yaml",
                                "--state-dir", place, "--all", "--", "true"],
        AGAIN: [DCOSFORGE, "exec", "-c", place / "imported.yaml",
                "--state-dir", place, "--all", "--", "true"],
        "asyncssh": [*peers, "asyncssh", *library],
        "parallel-ssh": [*peers, "parallel-ssh", *library],
        "OpenSSH and xargs": [*xargs, "ssh", *config.split(), "{}", "true"],
        "pyinfra": [*pyinfra, "exec", "--", "true"],
        "ClusterShell": [*clush, "true"],
        "Ansible": [*ansible, "-m", "raw", "-a", "true"],
    }
    # The rounds would be long.
    if count >= 200:
        del commands["ClusterShell"], commands["Ansible"]
    if count == 1000:
        commands = {name: commands[name]
                    for name in ("C and libssh2", "dcosforge", "dcosforge, imported",
                                 "OpenSSH and xargs")}
        commands["dcosforge, all at once"] = [*forge, "--parallel", count, "--all", "--", "true"]
    return commands


def close_logins():
    """One that is left open would spare the next round its handshake, and end in another's time."""
    for path in pathlib.Path(f"/tmp/dcosforge-{os.getuid()}").glob("*-node"):
        with socket.socket(socket.AF_UNIX) as control, contextlib.suppress(OSError):
            control.connect(str(path))
            # MUX_MSG_HELLO and MUX_C_TERMINATE of OpenSSH's PROTOCOL.mux.
            control.sendall(struct.pack(">6I", 8, 1, 4, 8, 0x10000005, 0))
            while control.recv(256):
                pass
    time.sleep(0.2)


def run(command, folder, count, file, again):
    """The cost of the command, or of a second one, once it is certain that it has served every
    host."""
    def logins():
        return (folder / "log").read_text().count("Accepted publickey")

    before = logins()
    cost = Cost(command)
    if again:
        cost = Cost(command)
    close_logins()
    served = logins() - before
    if file:
        files = list(folder.glob("files/*/file"))
        served = sum(path.read_bytes() == file.read_bytes() for path in files)
        for path in files:
            path.unlink()
    assert served >= count, f"{command[0]} has served {served} of {count} hosts"
    return cost


def versions():
    """What is compared."""
    return [said("ssh", "-V").partition(",")[0],
            "libssh2 " + said("pkg-config", "--modversion", "libssh2"),
            *(package.replace("==", " ") for package in said(TOOLS / "pip", "freeze").split()
              if package.partition("==")[0].lower() in LIBRARIES)]


def cases():
    """Gives titles with {client: function that gives its cost}."""
    install(PACKAGES, LIBRARIES)
    with servers() as folder:
        subprocess.run(["cc", "-O2", "-D_GNU_SOURCE", "-o", folder / "floor", HERE / "floor.c",
                        "-lssh2", "-lcrypto"], check=True)
        (folder / "MiB").write_bytes(os.urandom(1 << 20))
        for title, first, count, file in [
                ("`true` on 7", "10.1.0.1", 7, None), ("on 50", "10.1.1.1", 50, None),
                ("on 200", "10.1.2.1", 200, None), ("on 1,000", "10.1.4.1", 1000, None),
                ("1 MiB to 50", "10.2.0.1", 50, folder / "MiB")]:
            yield title, {name: functools.partial(run, command, folder, count, file, name == AGAIN)
                          for name, command in clients(folder, first, count, file).items()}
