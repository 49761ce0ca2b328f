"""The environment files of the Mesos units, after gen/dcos-config.yaml of dcos/dcos."""

import json

ETC = "/opt/mesosphere/etc"
COMMON = {
    "HOSTNAME_LOOKUP": "false",
    # DC/OS keeps the default, 10 s. Emulated nodes stall for longer when all start at once, and a
    # leader that loses its session exits.
    "ZK_SESSION_TIMEOUT": "30secs",
}
PAGE = """<!doctype html><title>Mesos</title><h1>Mesos master</h1>
<p>The lab has no Mesos web UI. See <a href="master/state">master/state</a>.</p>
"""


def environment(flags: dict[str, str]) -> str:
    return "".join(f"MESOS_{name}={value}\n" for name, value in flags.items())


def files(parameters: dict[str, str], masters: list[str]) -> dict[str, str]:
    """{path under etc/: content}."""
    zookeeper = f"zk://{','.join(f'{address}:2181' for address in masters)}/mesos"
    master = {
        "CLUSTER": parameters["cluster_name"],
        "MAX_SLAVE_PING_TIMEOUTS": "20",
        "OFFER_TIMEOUT": "2mins",
        "QUORUM": str(len(masters) // 2 + 1),
        "REGISTRY_FETCH_TIMEOUT": "60secs",
        "REGISTRY_STORE_TIMEOUT": "60secs",
        "WEBUI_DIR": f"{ETC}/mesos-webui",
        "WORK_DIR": parameters.get("mesos_master_work_dir", "/var/lib/dcos/mesos/master"),
        "ZK": zookeeper,
    }
    agent = {
        "EXECUTOR_ENVIRONMENT_VARIABLES": f"file://{ETC}/mesos-executor-environment.json",
        "EXECUTOR_REGISTRATION_TIMEOUT": "10mins",
        "EXECUTOR_REREGISTRATION_TIMEOUT": "10secs",
        "GC_DELAY": parameters.get("gc_delay", "2days"),
        "MASTER": zookeeper,
        "RECONFIGURATION_POLICY": "additive",
        "RECOVERY_TIMEOUT": parameters.get("mesos_recovery_timeout", "24hrs"),
        "WORK_DIR": parameters["mesos_agent_work_dir"],
        # Unlike DC/OS: cgroups, namespaces and Docker need helper programs that the egg lacks.
        "CONTAINERIZERS": "mesos",
        "ISOLATION": "posix/cpu,posix/mem",
        "LAUNCHER": "posix",
        "LAUNCHER_DIR": "/opt/mesosphere/bin",
        "SYSTEMD_ENABLE_SUPPORT": "false",
    }
    private = {"RESOURCES": "ports:[1025-2180,2182-3887,3889-5049,5052-8079,8082-8180,8182-32000]"}
    public = {
        "ATTRIBUTES": "public_ip:true",
        "DEFAULT_ROLE": "slave_public",
        "RESOURCES": "ports:[1-21,23-5050,5052-32000]",
    }
    return {
        "mesos-master": environment(COMMON | master),
        "mesos-slave-common": environment(COMMON | agent),
        "mesos-slave": environment(private),
        "mesos-slave-public": environment(public),
        "mesos-executor-environment.json": json.dumps({"PATH": "/usr/bin:/bin"}),
        "mesos-webui/index.html": PAGE,
        "mesos-webui/master/static/index.html": PAGE,  # where Mesos 1.5 looks
    }
