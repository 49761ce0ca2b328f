"""The texts of the systemd units, by release; waits and order are those of DC/OS's own units."""

import release

BIN, ETC = "/opt/mesosphere/bin", "/opt/mesosphere/etc"
STANDIN = f"{BIN}/standin"
IDLE = "/usr/bin/sleep infinity"
LEADER, SPARTAN = "ping:leader.mesos", "ping:ready.spartan"


def services(version):
    """{unit: (description, waits, command)}; what is not here is a process that only sleeps."""
    branch = version[:2]
    router_waits = [SPARTAN, "ping:marathon.mesos", LEADER]
    if branch == (1, 11):
        router_waits += ["file:/var/lib/dcos/cluster-id", "http:8101/acs/api/v1/groups"]
    elif branch == (1, 12):
        router_waits += ["file:/var/lib/dcos/dcos-oauth/auth-token-secret"]
    else:
        router_waits += ["http:8101/acs/api/v1/groups"]
    late_check = ["clock"] if branch >= (1, 12) else []
    metrics = ("Metrics", [], f"{STANDIN} simple metrics")
    return {
        "dcos-exhibitor": ("Exhibitor: ZooKeeper supervisor", late_check, f"{STANDIN} exhibitor"),
        "dcos-net": ("DC/OS Net: DNS and addresses", ["clock", "interface", "quorum"],
                     f"{STANDIN} net"),
        "dcos-mesos-dns": ("Mesos DNS", [SPARTAN, "quorum"], f"{STANDIN} mesos-dns"),
        "dcos-mesos-master": ("Mesos Master", [SPARTAN, "quorum"], f"{BIN}/mesos-master"),
        "dcos-mesos-slave": ("Mesos Agent", [SPARTAN], f"{BIN}/mesos-agent"),
        "dcos-mesos-slave-public": ("Mesos Agent Public", [SPARTAN], f"{BIN}/mesos-agent"),
        "dcos-marathon": ("Marathon", [LEADER], f"{STANDIN} marathon"),
        "dcos-metronome": ("Jobs Service", ["clock", LEADER], f"{STANDIN} metronome"),
        "dcos-cosmos": ("Package Service", [LEADER], f"{STANDIN} simple cosmos"),
        "dcos-history": ("History Service", [LEADER], f"{STANDIN} simple history"),
        "dcos-etcd": ("etcd", ["quorum"], f"{BIN}/etcd.sh"),
        "dcos-oauth": ("Users of the cluster", ["quorum"], f"{STANDIN} oauth"),
        "dcos-bouncer": ("Users of the cluster", ["file:/var/lib/dcos/cluster-id"],
                         f"{STANDIN} bouncer"),
        "dcos-cockroach": ("IAM database", [], f"{STANDIN} cockroach"),
        "dcos-adminrouter": ("Admin Router Master", router_waits, f"{STANDIN} adminrouter"),
        "dcos-adminrouter-agent": ("Admin Router Agent", [LEADER], f"{STANDIN} adminrouter-agent"),
        "dcos-diagnostics": ("DC/OS Diagnostics", [], f"{STANDIN} diagnostics"),
        "dcos-metrics-master": metrics,
        "dcos-metrics-agent": metrics,
        "dcos-telegraf": metrics,
    }


def oneshots(version):
    """{unit: (description, waits, command)} of what a timer starts or what runs once."""
    runner = "dcos-diagnostics" if version[:2] == (1, 11) else "dcos-check-runner"
    return {
        "dcos-gen-resolvconf": ("Generate resolv.conf", [], "/opt/mesosphere/bin/gen-resolvconf"),
        "dcos-checks-poststart": ("Checks after the start", [],
                                  f"/opt/mesosphere/bin/dcos-shell {runner} check node-poststart"),
        "dcos-signal": ("Signal", [LEADER], "/bin/true"),
        "dcos-logrotate-master": ("Rotate logs", [], "/bin/true"),
        "dcos-logrotate-agent": ("Rotate logs", [], "/bin/true"),
        "dcos-docker-gc": ("Remove old containers", [], "/bin/true"),
        "dcos-diagnostics-mesos-state": ("Bundle of the Mesos state", [], "/bin/true"),
        "dcos-cockroachdb-config-change": ("Database settings", [], "/bin/true"),
        "dcos-bouncer-migrate-users": ("Move users", [], "/bin/true"),
    }


MINUTELY = ("dcos-gen-resolvconf", "dcos-checks-poststart")
TYPE_ONESHOT = ("dcos-gen-resolvconf", "dcos-diagnostics-mesos-state",
                "dcos-cockroachdb-config-change")
RESTARTED_ON_FAILURE = ("dcos-signal", "dcos-bouncer-migrate-users")


def mesos_settings(name, version):
    """The lines that only Mesos's units have (dcos/dcos, packages/mesos/extra)."""
    if name == "dcos-mesos-master":
        return ["SyslogIdentifier=mesos-master", f"EnvironmentFile={ETC}/mesos-master",
                f"EnvironmentFile=-{ETC}/mesos-master-extras"]
    if name.startswith("dcos-mesos-slave"):
        agent = name.replace("dcos-mesos-slave", "agent")
        # DC/OS kills the control group, out of which its Mesos has moved the executors.
        return ["KillMode=process", "SyslogIdentifier=mesos-agent",
                f"EnvironmentFile={ETC}/mesos-slave-common",
                f"EnvironmentFile={ETC}/{name.removeprefix('dcos-')}",
                f"EnvironmentFile=-{ETC}/mesos-slave-common-extras",
                "EnvironmentFile=-/var/lib/dcos/mesos-slave-common",
                "EnvironmentFile=-/var/lib/dcos/mesos-resources",
                *([f"EnvironmentFile=-/etc/mesosphere/mesos/{agent}.env"]
                  if version >= (1, 12, 5) else [])]
    return []


# dcos/dcos, packages/etcd/extra/systemd/dcos-etcd.service
ETCD_SETTINGS = ["Type=notify", "PermissionsStartOnly=True", "User=dcos_etcd", "LimitNOFILE=65536",
                 "WorkingDirectory=/var/lib/dcos/etcd/"]


def unit_text(unit, version):
    """The content of a unit file."""
    name, _, kind = unit.rpartition(".")
    if kind == "timer":
        period = "1min" if name in MINUTELY else "1h"
        return (f"[Unit]\nDescription={name} timer (stand-in)\n[Timer]\nOnActiveSec=20s\n"
                f"OnUnitActiveSec={period}\nAccuracySec=5s\n")
    if kind == "socket":
        return (f"[Unit]\nDescription={name} socket (stand-in)\n"
                f"[Socket]\nListenStream=/run/dcos/{name}.sock\n")
    once = oneshots(version)
    if name in once:
        description, waits, command = once[name]
        # The others are simple, so `active` while they run.
        behaviour = ["Type=oneshot" if name in TYPE_ONESHOT else "TimeoutStartSec=400"]
        if name in RESTARTED_ON_FAILURE:
            behaviour += ["Restart=on-failure", "RestartSec=5"]
    else:
        description, waits, command = services(version).get(name, (name, [], IDLE))
        pause = {"dcos-mesos-master": 15, "dcos-etcd": 10}.get(name, 5)
        behaviour = ["Restart=always", f"RestartSec={pause}", "TimeoutStartSec=400"]
    before = [f"ExecStartPre=/opt/mesosphere/bin/await {name} {' '.join(waits)}"] if waits else []
    if name.startswith("dcos-mesos-slave"):
        before.append(f"ExecStartPre={BIN}/make-disk-resources /var/lib/dcos/mesos-resources")
    if name in ("dcos-oauth", "dcos-adminrouter" if version[:2] >= (1, 13) else "dcos-signal"):
        before.append(f"ExecStartPre={BIN}/bootstrap {name}")
    if name == "dcos-etcd":
        behaviour += ETCD_SETTINGS
        before.append(f"ExecStartPre={STANDIN} etcd-discovery")
    lines = ["[Unit]", f"Description={description} (stand-in)", "StartLimitIntervalSec=0",
             "[Service]",
             *behaviour, "EnvironmentFile=/opt/mesosphere/environment",
             *mesos_settings(name, version), *before, f"ExecStart={command}"]
    return "\n".join(lines) + "\n"


def files(version):
    """{path in the package: text} of every unit: folders by role, as pkgpanda reads them."""
    found = {}
    for unit, roles in release.units(version):
        folders = ["dcos.target.wants"] if roles == release.ALL else [
            f"dcos.target.wants_{role}" for role in roles]
        found |= {f"{folder}/{unit}": unit_text(unit, version) for folder in folders}
    return found
