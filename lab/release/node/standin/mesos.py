"""What the stand-in programs know about Mesos: its ports, and how to find its leader."""

import json

MASTER_PORT, AGENT_PORT = 5050, 5051
# Where masters and Marathons leave their names in ZooKeeper.
ELECTION, MARATHON_ELECTION = ("/mesos", "json.info_"), ("/marathon/leader-curator", "latch-")


def leader(election):
    """The leading master's address, or None."""
    return json.loads(election.leader)["hostname"] if election.leader else None
