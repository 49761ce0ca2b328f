"""The texts of the systemd units, by release; waits and order are those of DC/OS's own units."""

import release

BIN, ETC = "/opt/mesosphere/bin", "/opt/mesosphere/etc"
STANDIN = f"{BIN}/standin"
IDLE = "/usr/bin/sleep infinity"
LEADER, SPARTAN = "ping:leader.mesos", "ping:ready.spartan"
TELEGRAF = "socket:/run/dcos/telegraf/dcos_statsd.sock"
# DC/OS's `bootstrap NAME`. For some names it also reads or writes a znode, even on an agent.
BOOTSTRAP, BOOTSTRAP_ZNODE = ["quorum"], ["quorum", "session"]


# RestartSec where it is not 5, in every release that restarts the unit. Source: dcos/dcos, the
# unit's file in packages/NAME/extra, or packages/NAME/build for Cosmos, Marathon and Metronome.
RESTART_SECONDS = {
    "dcos-etcd": 10, "dcos-cosmos": 15, "dcos-marathon": 15, "dcos-mesos-master": 15,
    "dcos-metronome": 15, "dcos-net-watchdog": 15, "dcos-rexray": 15, "dcos-bouncer": 20,
    "dcos-docker-gc": 20, "dcos-signal": 20, "dcos-bouncer-migrate-users": 30,
}


def needing(what: str, command: str) -> str:
    """A command that ends with an error of its own, and not before its start, without `what`."""
    return f"{BIN}/await {what} -- {command}"


def services(version):
    """{unit: (description, waits, command)}; what is not here is a process that only sleeps."""
    branch = version[:2]
    router_waits = [SPARTAN, "ping:marathon.mesos", LEADER]
    if branch <= (1, 12):
        router_waits += ["file:/var/lib/dcos/cluster-id", "http:8101/acs/api/v1/groups"]
    else:
        router_waits = [*BOOTSTRAP_ZNODE, "iam", *router_waits]
    late_check = ["clock"] if branch >= (1, 12) else []
    net_waits = ["clock", "interface", *BOOTSTRAP]
    net_waits += ["direct-session"] if release.since(version, b1_11=9, b1_12=2) else []
    agent_waits = [SPARTAN, TELEGRAF] if release.since(version, b1_13=10, b2_1=2) else [SPARTAN]
    telegraf_waits = [LEADER] if release.since(version, b1_13=10, b2_0=6, b2_1=1) else []
    checks_waits = [SPARTAN] if version >= (1, 12, 4) else []
    checks_waits += BOOTSTRAP if branch >= (1, 13) else []
    metrics = ("Metrics", BOOTSTRAP_ZNODE, f"{STANDIN} simple metrics")
    return {
        "dcos-exhibitor": ("Exhibitor: ZooKeeper supervisor", late_check, f"{STANDIN} exhibitor"),
        "dcos-net": ("DC/OS Net: DNS and addresses", net_waits, f"{STANDIN} net"),
        "dcos-mesos-dns": ("Mesos DNS", [SPARTAN, *BOOTSTRAP], f"{STANDIN} mesos-dns"),
        "dcos-mesos-master": ("Mesos Master", [SPARTAN, *BOOTSTRAP], f"{BIN}/mesos-master"),
        "dcos-mesos-slave": ("Mesos Agent", agent_waits, f"{BIN}/mesos-agent"),
        "dcos-mesos-slave-public": ("Mesos Agent Public", agent_waits, f"{BIN}/mesos-agent"),
        "dcos-marathon": ("Marathon", [LEADER, *BOOTSTRAP], f"{STANDIN} marathon"),
        "dcos-metronome": ("Jobs Service", ["clock", LEADER, *BOOTSTRAP], f"{STANDIN} metronome"),
        "dcos-cosmos": ("Package Service", [LEADER, *BOOTSTRAP], f"{STANDIN} simple cosmos"),
        "dcos-history": ("History Service", [LEADER, *BOOTSTRAP], f"{STANDIN} simple history"),
        "dcos-etcd": ("etcd", BOOTSTRAP_ZNODE, f"{BIN}/etcd.sh"),
        "dcos-oauth": ("Users of the cluster", BOOTSTRAP_ZNODE, f"{STANDIN} oauth"),
        "dcos-bouncer": ("Users of the cluster", BOOTSTRAP,
                         needing("database", f"{STANDIN} bouncer")),
        "dcos-cockroach": ("IAM database", BOOTSTRAP_ZNODE, f"{STANDIN} cockroach"),
        "dcos-adminrouter": ("Admin Router Master", router_waits, f"{STANDIN} adminrouter"),
        "dcos-adminrouter-agent": ("Admin Router Agent", [SPARTAN, LEADER],
                                   f"{STANDIN} adminrouter-agent"),
        "dcos-diagnostics": ("DC/OS Diagnostics", BOOTSTRAP, f"{STANDIN} diagnostics"),
        "dcos-checks-api": ("Checks API", checks_waits, IDLE),
        "dcos-fluent-bit": ("Fluent Bit", BOOTSTRAP, IDLE),
        "dcos-ui-update-service": ("UI Update Service", BOOTSTRAP, IDLE),
        "dcos-calico-felix": ("Calico Felix", BOOTSTRAP_ZNODE, needing("etcd", IDLE)),
        "dcos-calico-confd": ("Calico confd", [], needing("etcd", IDLE)),
        "dcos-calico-libnetwork-plugin": ("Calico's plugin for Docker", ["session", "etcd"], IDLE),
        "dcos-metrics-master": metrics,
        "dcos-metrics-agent": metrics,
        "dcos-telegraf": ("Telegraf", telegraf_waits + BOOTSTRAP_ZNODE, f"{STANDIN} telegraf"),
    }


def oneshots(version):
    """{unit: (description, waits, command)} of what a timer starts or what runs once."""
    runner = "dcos-diagnostics" if version[:2] == (1, 11) else "dcos-check-runner"
    return {
        "dcos-gen-resolvconf": ("Generate resolv.conf", [], "/opt/mesosphere/bin/gen-resolvconf"),
        "dcos-checks-poststart": ("Checks after the start", [],
                                  f"/opt/mesosphere/bin/dcos-shell {runner} check node-poststart"),
        "dcos-signal": ("Signal", [LEADER, *BOOTSTRAP_ZNODE], "/bin/true"),
        "dcos-logrotate-master": ("Rotate logs", [], "/bin/true"),
        "dcos-logrotate-agent": ("Rotate logs", [], "/bin/true"),
        "dcos-docker-gc": ("Remove old containers", [], "/bin/true"),
        "dcos-diagnostics-mesos-state": ("Bundle of the Mesos state", [],
                                         f"{BIN}/archive-mesos-state"),
        "dcos-cockroachdb-config-change": ("Database settings",
                                           BOOTSTRAP if version >= (1, 13, 1) else [], "/bin/true"),
        "dcos-bouncer-migrate-users": ("Move users", [], needing("session", "/bin/true")),
    }


def oneshot_behaviour(name: str, version: tuple[int, int, int]) -> list[str]:
    """Type= and Restart= of one of `oneshots`. A simple service is `active` while it runs."""
    restarted_before = {"dcos-signal": release.NEVER, "dcos-bouncer-migrate-users": release.NEVER,
                        "dcos-docker-gc": (2, 1), "dcos-cockroachdb-config-change": (2, 2)}
    if version[:2] < restarted_before.get(name, release.FIRST):
        return ["Restart=on-failure"]
    is_oneshot = name in ("dcos-gen-resolvconf", "dcos-diagnostics-mesos-state",
                          "dcos-cockroachdb-config-change")
    return ["Type=oneshot"] if is_oneshot else []


def schedule(name: str, version: tuple[int, int, int], real_timing: bool) -> list[str]:
    """The [Timer] section."""
    config_change = ["OnBootSec=5sec"] if version < (2, 1, 2) else []
    config_change += ["OnStartupSec=5min"] if version < (2, 2, 0) else []
    frequent_signal = release.since(version, b1_11=13, b1_12=5, b1_13=6)
    logrotate = ["OnBootSec=2min", "OnUnitActiveSec=2min"]
    # dcos/dcos, packages/dcos-net/extra/dcos-gen-resolvconf.timer, keeps the default of a minute.
    accuracy = [] if real_timing else ["AccuracySec=5"]
    return {
        "dcos-gen-resolvconf": ["OnBootSec=5sec", "OnUnitActiveSec=1min", *accuracy],
        "dcos-checks-poststart": ["OnCalendar=minutely", "AccuracySec=10"],
        "dcos-signal": ["OnCalendar=*:0/5" if frequent_signal else "OnCalendar=hourly"],
        "dcos-logrotate-master": logrotate,
        "dcos-logrotate-agent": logrotate,
        "dcos-docker-gc": ["OnBootSec=45sec", "OnCalendar=hourly"],
        "dcos-diagnostics-mesos-state": ["OnCalendar=daily", "OnBootSec=5min",
                                         "RandomizedDelaySec=60min"],
        "dcos-cockroachdb-config-change": [*config_change, "OnUnitActiveSec=10min"],
    }[name]


def relations(name: str, version: tuple[int, int, int]) -> list[str]:
    """The conditions and the order in the [Unit] section of a service."""
    calico = f"ConditionPathExists={ETC}/calico/calico_enabled"
    bird = f"ConditionPathExists={ETC}/calico/bird_enabled"
    config_change = "dcos-cockroachdb-config-change.service"
    # unit, line, the first release that has it
    table = (
        ("dcos-docker-gc", f"ConditionPathExists={ETC}/docker_gc_enabled", release.FIRST),
        ("dcos-calico-bird", bird, (2, 1)),
        ("dcos-calico-confd", bird, (2, 1)),
        *((f"dcos-calico-{part}", calico, (2, 1, 2))
          for part in ("bird", "confd", "felix", "libnetwork-plugin")),
        ("dcos-calico-libnetwork-plugin", "After=dcos-calico-felix.service",
         release.NEVER if version == (2, 2, 0) else (2, 1, 2)),
        ("dcos-etcd", calico, (2, 1, 3) if version < (2, 2) else release.NEVER),
        ("dcos-bouncer", "After=dcos-cockroach.service", (2, 1, 2)),
        ("dcos-cockroach", "After=dcos-exhibitor.service", (2, 1, 2)),
        ("dcos-cockroach", f"Wants={config_change}", (2, 2)),
        ("dcos-cockroach", f"Before={config_change}", (2, 2)),
        ("dcos-adminrouter", "After=dcos-bouncer.service", (2, 2)),
        ("dcos-bouncer-migrate-users", "After=dcos-bouncer.service", (2, 2)),
    )
    return [line for unit, line, first in table if unit == name and version >= first]


KILL_SIGNALS = {"dcos-net": "SIGKILL", "dcos-calico-libnetwork-plugin": "SIGKILL",
                "dcos-adminrouter": "SIGQUIT", "dcos-adminrouter-agent": "SIGQUIT"}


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


def real_steps(name, version):
    """The steps around a start that only the realistic release has."""
    # dcos/dcos, packages/bootstrap/extra/dcos_internal_utils/cli.py. These get at /cluster-id
    # without DNS; all other units that use it come later anyway.
    if name in ("dcos-metrics-master", "dcos-calico-felix") or (
            name == "dcos-net" and release.since(version, b1_11=9, b1_12=2)):
        return [f"ExecStartPre={BIN}/bootstrap {name}"]
    # dcos/dcos, packages/exhibitor/extra/dcos-exhibitor.service
    if name == "dcos-exhibitor" and version >= (2, 2):
        loop = f"while ! {BIN}/await port:2181; do sleep 5; done"
        return [f"ExecStartPost=-/usr/bin/timeout 60 /bin/sh -c '{loop}'"]
    return []


def unit_text(unit, version, real_timing=False):
    """The content of a unit file."""
    name, _, kind = unit.rpartition(".")
    if kind == "timer":
        lines = ["[Unit]", f"Description={name} timer (stand-in)", "[Timer]",
                 *schedule(name, version, real_timing)]
        return "\n".join(lines) + "\n"
    if kind == "socket":
        # No service accepts what arrives here. Left pending, it would undo every stop.
        return (f"[Unit]\nDescription={name} socket (stand-in)\n"
                f"[Socket]\nListenStream=/run/dcos/{name}.sock\nFlushPending=yes\n")
    once = oneshots(version)
    if name in once:
        description, waits, command = once[name]
        behaviour = oneshot_behaviour(name, version)
    else:
        description, waits, command = services(version).get(name, (name, [], IDLE))
        behaviour = ["Restart=always"]
    if any(line.startswith("Restart=") for line in behaviour):
        behaviour.append(f"RestartSec={RESTART_SECONDS.get(name, 5) if real_timing else 5}")
    if name in KILL_SIGNALS:
        behaviour.append(f"KillSignal={KILL_SIGNALS[name]}")
    if name != "dcos-telegraf" and f"{name}.socket" in dict(release.units(version)):
        behaviour.append(f"Sockets={name}.socket")
    before = [f"ExecStartPre={BIN}/await {' '.join(waits)}"] if waits else []
    if name.startswith("dcos-mesos-slave"):
        before.append(f"ExecStartPre={BIN}/make-disk-resources /var/lib/dcos/mesos-resources")
    if name in ("dcos-oauth", "dcos-adminrouter" if version[:2] >= (1, 13) else "dcos-signal"):
        before.append(f"ExecStartPre={BIN}/bootstrap {name}")
    if name == "dcos-etcd":
        behaviour += ETCD_SETTINGS
        before.append(f"ExecStartPre={STANDIN} etcd-discovery")
    if real_timing:
        before += real_steps(name, version)
    lines = ["[Unit]", f"Description={description} (stand-in)", "StartLimitIntervalSec=0",
             *relations(name, version), "[Service]",
             *behaviour, "EnvironmentFile=/opt/mesosphere/environment",
             *mesos_settings(name, version), *before, f"ExecStart={command}"]
    return "\n".join(lines) + "\n"


def files(version, real_timing):
    """{path in the package: text} of every unit: folders by role, as pkgpanda reads them."""
    found = {}
    for unit, roles in release.units(version):
        folders = ["dcos.target.wants"] if roles == release.ALL else [
            f"dcos.target.wants_{role}" for role in roles]
        found |= {f"{folder}/{unit}": unit_text(unit, version, real_timing) for folder in folders}
    return found
