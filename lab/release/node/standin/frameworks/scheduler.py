"""What both frameworks do with Mesos: launch, track, reconcile and kill tasks."""

import abc
import contextlib
import json
import threading
import time
from collections.abc import Iterator
from typing import NoReturn, NotRequired, TypedDict

from .. import node, zookeeper
from .driver import Driver, Json
from .offers import Allocation, Offer, TaskSpec, task_info
from .revival import Revival

STAGING, STARTING, RUNNING = "TASK_STAGING", "TASK_STARTING", "TASK_RUNNING"
KILLING, FINISHED, UNREACHABLE = "TASK_KILLING", "TASK_FINISHED", "TASK_UNREACHABLE"
# Every other state ends a task here. That includes TASK_UNREACHABLE, as with Marathon's default
# unreachableStrategy: the task is replaced at once, and killed if its agent comes back.
# Scheduler.waits_for() makes exceptions.
ACTIVE_STATES = (STAGING, STARTING, RUNNING, KILLING)
# Marathon's TaskConditionMapping. An agent is removed when it unregisters or gets a new ID.
MIGHT_COME_BACK = ("REASON_RECONCILIATION", "REASON_AGENT_DISCONNECTED", "REASON_AGENT_REMOVED")
FAILOVER_SECONDS = 7 * 24 * 3600  # Marathon's default
REFUSE_SECONDS = 10
EARLY_HEARTBEATS, RECONCILE_HEARTBEATS = 12, 40  # of 15 s each


class Task(TypedDict):
    id: str
    owner: str
    version: str
    agent_id: str
    host: str
    ports: list[int]
    state: str
    staged_at: float
    started_at: float | None
    killed: bool
    # Data in ZooKeeper and in backups may lack these.
    attributes: NotRequired[dict[str, str]]  # of its agent
    healthy: NotRequired[bool | None]  # in the latest status
    since: NotRequired[float]  # the last change of `state` or `healthy`
    keeps_place: NotRequired[bool]  # it was killed, but counts as an instance until it ends


class Scheduler(abc.ABC):
    """The elected instance of a framework. All access to it goes through transaction()."""

    def __init__(self, session: zookeeper.Session, info: Json, marathon: tuple[int, ...]) -> None:
        """`marathon` is the major and minor version of the Marathon whose rules apply."""
        self._info = info
        self._store = zookeeper.Stored(session, f"/{info['name']}/state", {})
        self._saved = json.dumps(self._store.value)
        self.state: Json = self._store.value
        self.tasks: dict[str, Task] = self.state.setdefault("tasks", {})
        self._driver = Driver(session)
        self._lock = threading.Lock()
        self._outbox: list[Json] = []
        self._unconfirmed: set[str] = set()  # tasks to reconcile
        self._revival = Revival(marathon, node.has_real_timing())
        self._timer: threading.Timer | None = None
        self._deadline: float | None = None
        self._heartbeats = 0  # of this subscription

    @abc.abstractmethod
    def pending(self) -> list[TaskSpec]:
        """The tasks to launch now."""

    @abc.abstractmethod
    def task_ended(self, task: Task, status: Json) -> None:
        """Called once for each task, after it was removed from `tasks`."""

    @abc.abstractmethod
    def converge(self) -> float | None:
        """Acts on the current state. Returns the Unix time at which to be called again, if any."""

    def may_place(self, spec: TaskSpec, offer: Offer) -> bool:
        return True

    def new_task_id(self, spec: TaskSpec) -> str:
        return f"{spec.id_prefix}.{node.new_id()}"

    def task_updated(self, task: Task) -> None:  # noqa: B027
        """Called for each status that is news, before task_ended()."""

    def waits_for(self, task: Task) -> bool:
        """Whether the task is kept while it is unreachable."""
        return False

    def demand(self) -> list[str]:
        """What offers are wanted for. A change revives them, and an empty list suppresses them."""
        return [spec.owner for spec in self.pending()]

    def expect_leftovers(self) -> None:  # noqa: B027
        """Called when Mesos may hold resources that the stored state does not account for."""

    def clean_up(self, offer: Offer) -> list[Json]:
        """The operations that free such resources."""
        return []

    def place(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        """The operations that this offer allows for a pending task."""
        if self.may_place(spec, offer) and (allocation := offer.allocate(spec)):
            return [self.launch(self.new_task_id(spec), spec, offer, allocation)]
        return []

    def launch(self, task_id: str, spec: TaskSpec, offer: Offer, allocation: Allocation) -> Json:
        """Records the task, and returns its operation."""
        self.tasks[task_id] = Task(
            id=task_id,
            owner=spec.owner,
            version=spec.version,
            agent_id=offer.agent_id,
            host=offer.hostname,
            ports=allocation.ports,
            state=STAGING,
            staged_at=time.time(),
            started_at=None,
            killed=False,
            attributes=offer.attributes,
        )
        info = task_info(task_id, spec, offer, allocation)
        return {"type": "LAUNCH", "launch": {"task_infos": [info]}}

    @property
    def framework_id(self) -> str | None:
        return self.state.get("framework_id")

    def tasks_of(self, owner: str) -> list[Task]:
        """Oldest first."""
        return [task for task in self.tasks.values() if task["owner"] == owner]

    def kill(self, task: Task) -> None:
        task["killed"], task["keeps_place"] = True, False
        self._call("KILL", _reference(task))

    def add_role(self, role: str) -> None:
        if role not in self._info["roles"]:
            self._info["roles"] = [*self._info["roles"], role]
            self._call("UPDATE_FRAMEWORK", {"framework_info": self._framework_info()})
            self._revival.repeat()

    def run(self) -> NoReturn:
        self._driver.run(self._framework_info, self._handle)

    @contextlib.contextmanager
    def transaction(self) -> Iterator[None]:
        """Saves the state before any call goes out.

        So the next leader knows every task that was launched and every update that was
        acknowledged.
        """
        with self._lock:
            yield
            deadline = self.converge()
            if kind := self._revival.call(self.demand(), time.time()):
                self._call(kind)
            self._set_timer(min(filter(None, (deadline, self._revival.deadline)), default=None))
            if (current := json.dumps(self.state)) != self._saved:
                self._store.save()
                self._saved = current
            calls, self._outbox = self._outbox, []
            if self.framework_id:
                for call in calls:
                    self._driver.send(call | {"framework_id": {"value": self.framework_id}})

    def _call(self, kind: str, body: Json | None = None) -> None:
        self._outbox.append({"type": kind} | ({kind.lower(): body} if body else {}))

    def _set_timer(self, deadline: float | None) -> None:
        if deadline == self._deadline:
            return
        if self._timer:
            self._timer.cancel()
        self._deadline = deadline
        if deadline is not None:
            self._timer = threading.Timer(deadline - time.time(), self._on_timer)
            self._timer.daemon = True
            self._timer.start()

    def _on_timer(self) -> None:
        with self.transaction():
            self._deadline = None

    def _framework_info(self) -> Json:
        capabilities = ["PARTITION_AWARE", "TASK_KILLING_STATE"]
        capabilities += ["MULTI_ROLE"] if "roles" in self._info else []
        info = self._info | {
            "user": "root",
            "checkpoint": True,
            "failover_timeout": FAILOVER_SECONDS,
            "capabilities": [{"type": one} for one in capabilities],
        }
        return info | ({"id": {"value": self.framework_id}} if self.framework_id else {})

    def _handle(self, event: Json) -> None:
        """Like Marathon, leaves inverse offers unanswered, and ignores rescinded offers.

        Mesos reports a task that was launched on a rescinded offer as dropped.
        """
        with self.transaction():
            match event["type"]:
                case "SUBSCRIBED":
                    self._on_subscribed(event["subscribed"]["framework_id"]["value"])
                case "OFFERS":
                    for offer in event["offers"].get("offers", []):
                        self._on_offer(Offer(offer))
                case "UPDATE":
                    self._on_update(event["update"]["status"])
                case "HEARTBEAT":
                    self._on_heartbeat()
                case "ERROR":
                    self._on_error(event["error"]["message"])

    def _on_subscribed(self, framework_id: str) -> None:
        node.log(f"Subscribed as framework {framework_id}")
        self.state["framework_id"] = framework_id
        self._heartbeats = 0
        self._revival.repeat()
        self.expect_leftovers()
        self._unconfirmed = set(self.tasks)
        self._call("RECONCILE", {"tasks": []})  # reports the tasks that only Mesos knows
        self._retry()

    def _retry(self) -> None:
        """Mesos may drop a launch or a kill, and is silent on agents that have not reregistered."""
        tasks = self.tasks.values()
        if unsure := [t for t in tasks if t["id"] in self._unconfirmed or t["state"] == STAGING]:
            self._call("RECONCILE", {"tasks": [_reference(task) for task in unsure]})
        for task in tasks:
            if task["killed"]:
                self._call("KILL", _reference(task))

    def _on_heartbeat(self) -> None:
        self._heartbeats += 1
        if self._heartbeats % RECONCILE_HEARTBEATS == 0:
            self._unconfirmed = set(self.tasks)
        # An agent that reregisters after we subscribed may bring tasks that only Mesos knows.
        if self._heartbeats <= EARLY_HEARTBEATS or self._heartbeats % RECONCILE_HEARTBEATS == 0:
            self._call("RECONCILE", {"tasks": []})
        self._retry()

    def _on_offer(self, offer: Offer) -> None:
        operations = self.clean_up(offer)
        for spec in self.pending():
            operations += self.place(spec, offer)
        # What was just reserved must be offered again at once.
        seconds = 0 if any(one["type"] == "RESERVE" for one in operations) else REFUSE_SECONDS
        reply = {"offer_ids": [offer.id], "filters": {"refuse_seconds": seconds}}
        if operations:
            self._call("ACCEPT", reply | {"operations": operations})
        else:
            self._call("DECLINE", reply)

    def _on_update(self, status: Json) -> None:
        task_id, state = status["task_id"]["value"], status["state"]
        if "uuid" in status:
            self._call("ACKNOWLEDGE", {key: status[key] for key in ("agent_id", "task_id", "uuid")})
        if state == "TASK_LOST" and status.get("reason") in MIGHT_COME_BACK:
            state = UNREACHABLE
        self._unconfirmed.discard(task_id)
        task = self.tasks.get(task_id)
        if task is None:
            if state in (STAGING, STARTING, RUNNING):
                node.log(f"Killing unknown task {task_id}")
                self._call("KILL", {"task_id": status["task_id"]})
            if state in ACTIVE_STATES or "uuid" in status:
                self.expect_leftovers()
            return
        if state != task["state"]:
            node.log(f"Task {task_id}: {state} {status.get('message', '')}".rstrip())
        has_changed = (state, status.get("healthy")) != (task["state"], task.get("healthy"))
        if has_changed:
            task["state"], task["healthy"] = state, status.get("healthy")
            task["since"] = time.time()
            self._revival.changes += 1
        if has_changed or "uuid" in status:
            self.task_updated(task)
        if state == RUNNING and not task["started_at"]:
            task["started_at"] = time.time()
        if state not in ACTIVE_STATES and not (state == UNREACHABLE and self.waits_for(task)):
            del self.tasks[task_id]
            self.task_ended(task, status)

    def _on_error(self, message: str) -> None:
        node.log(f"Mesos reports an error: {message}")
        # After a teardown Mesos never accepts the id again. Reconciliation ends the old tasks.
        if message == "Framework has been removed":
            self.state["framework_id"] = None


def _reference(task: Task) -> Json:
    return {"task_id": {"value": task["id"]}, "agent_id": {"value": task["agent_id"]}}
