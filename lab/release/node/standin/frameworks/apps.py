"""Marathon's scheduler: app definitions, deployments, and keeping instances running."""

import math
import re
import time
from typing import NamedTuple, NotRequired, TypedDict

from .. import node, zookeeper
from . import volumes
from .driver import Json
from .offers import Allocation, Offer, TaskSpec
from .scheduler import FINISHED, RUNNING, STAGING, UNREACHABLE, Scheduler, Task
from .service import ApiError, invalid, timestamp, validate_run, with_defaults

KEPT_VERSIONS = 10
GONE, GONE_BY_OPERATOR = "TASK_GONE", "TASK_GONE_BY_OPERATOR"
BACKOFF_STATES = (FINISHED, "TASK_FAILED", "TASK_ERROR")
VIABLE_SECONDS = 60  # a task that ran this long resets the backoff
RESERVATION_SECONDS = 60  # for a new reservation to be offered; Marathon waits 20 s
CLEAN_UP_SECONDS = 60  # how long offers are searched for leftover reservations
# Marathon returns these, and ignores them in a new app.
READ_ONLY = (
    "version",
    "versionInfo",
    "deployments",
    "tasks",
    "tasksStaged",
    "tasksRunning",
    "tasksHealthy",
    "tasksUnhealthy",
    "lastTaskFailure",
)
DEFAULTS: Json = {
    "id": "",
    "cmd": None,
    "args": None,
    "user": None,
    "env": {},
    "instances": 1,
    "cpus": 1.0,
    "mem": 128.0,
    "disk": 0.0,
    "gpus": 0,
    "executor": "",
    "constraints": [],
    "fetch": [],
    "labels": {},
    "healthChecks": [],
    "container": None,
    "dependencies": [],
    "acceptedResourceRoles": ["*"],
    "requirePorts": False,
    "portDefinitions": [{"port": 0, "protocol": "tcp", "name": "default"}],
    "networks": [{"mode": "host"}],
    "backoffSeconds": 1,
    "backoffFactor": 1.15,
    "maxLaunchDelaySeconds": 300,
    "taskKillGracePeriodSeconds": 3,
    "killSelection": "YOUNGEST_FIRST",
    "upgradeStrategy": {"minimumHealthCapacity": 1.0, "maximumOverCapacity": 1.0},
    "unreachableStrategy": {"inactiveAfterSeconds": 0, "expungeAfterSeconds": 0},
}


class App(TypedDict):
    spec: Json
    version: str
    config_version: str  # of the last change other than scaling
    versions: dict[str, Json]  # newest first
    last_failure: NotRequired[Json]


class Backoff(NamedTuple):
    seconds: float = 0
    until: float = 0


def parse_id(given: str) -> str:
    absolute = "/" + given.strip("/")
    if not re.fullmatch(r"(/[a-z0-9]([a-z0-9.-]*[a-z0-9])?)+", absolute):
        raise invalid("/id", "must fully match regular expression")
    return absolute


def parse_app(given: Json) -> Json:
    """Returns the definition with its defaults, or raises ApiError."""
    given = given | {"container": volumes.parse_container(given.get("container"))}
    defaults = DEFAULTS | (volumes.RESIDENT_DEFAULTS if volumes.of_app(given) else {})
    spec = with_defaults({key: given[key] for key in given if key not in READ_ONLY}, defaults)
    if volumes.of_app(spec):
        volumes.validate_resident(spec)
    spec["id"] = parse_id(spec["id"])
    if spec.get("uris") and spec["fetch"]:
        raise invalid("/uris", "may not be set in conjunction with fetch")
    validate_run(spec)
    if spec["fetch"] or spec["healthChecks"]:
        raise invalid("/", "the stand-in runs plain commands: no images, URIs or health checks")
    if not all(isinstance(one, dict) for one in spec["portDefinitions"]):
        raise invalid("/portDefinitions", "must hold objects")
    ports = [one.get("port", 0) for one in spec["portDefinitions"]]
    if spec.pop("ports", ports) != ports and given.get("portDefinitions") is not None:
        raise invalid("/", "cannot specify both ports and port definitions")
    for constraint in spec["constraints"]:
        try:
            _host_pattern(constraint)
        except (ValueError, re.error) as error:
            raise invalid("/constraints", str(error)) from None
    return spec


def _host_pattern(constraint: object) -> re.Pattern[str]:
    match constraint:
        case ["hostname" | "@hostname", "UNIQUE"]:
            return re.compile(".*")
        case ["hostname" | "@hostname", "CLUSTER", str(hostname)]:
            return re.compile(re.escape(hostname))
        case ["hostname" | "@hostname", "LIKE", str(pattern)]:
            return re.compile(pattern)
    raise ValueError("the stand-in supports UNIQUE, CLUSTER and LIKE on hostname")


def instance_id_in(task_id: str) -> str:
    """The id of a task with volumes is that of its instance, and the number of the launch."""
    return re.sub(r"\.\d+$", "", task_id)


def instance_of(task: Task) -> str:
    return instance_id_in(task["id"])


class AppScheduler(Scheduler):
    def __init__(self, session: zookeeper.Session, info: Json, version: str) -> None:
        super().__init__(session, info)
        # Marathon 1.7 dropped UnreachableReservedOfferMonitor (MARATHON-8272).
        self._monitors_offers = version.startswith("1.6.")
        # Marathon 1.8 dropped the condition Reserved, and learned to abandon a reservation
        # (MARATHON-8607).
        self._abandons_reservations = not version.startswith(("1.6.", "1.7."))
        self.apps: dict[str, App] = self.state.setdefault("apps", {})
        self.deployments: dict[str, Json] = self.state.setdefault("deployments", {})  # by app id
        self.groups: dict[str, Json] = self.state.setdefault("groups", {})  # the posted ones
        self.instances: dict[str, volumes.Instance] = self.state.setdefault("instances", {})
        self.backoffs: dict[str, Backoff] = {}
        self._clean_up_until = 0.0

    def put(self, spec: Json, *, force: bool, restart: bool = False) -> Json:
        """Creates or updates an app, and returns its deployment."""
        old = self.apps.get(spec["id"])
        if old:
            volumes.validate_update(old["spec"], spec)
        action, config_version = "RestartApplication" if old else "StartApplication", None
        if old and not restart and old["spec"] | {"instances": spec["instances"]} == spec:
            action, config_version = "ScaleApplication", old["config_version"]
        deployment = self._deploy(spec["id"], action, force)
        version = deployment["version"]
        versions = {version: spec} | (old["versions"] if old else {})
        self.apps[spec["id"]] = App(
            spec=spec,
            version=version,
            config_version=config_version or version,
            versions=dict(list(versions.items())[:KEPT_VERSIONS]),
        )
        return deployment

    def delete(self, app_id: str, *, force: bool) -> Json:
        deployment = self._deploy(app_id, "StopApplication", force)
        del self.apps[app_id]
        for instance_id in self._instances_of(app_id):
            self.forget(instance_id)
        return deployment

    def forget(self, instance_id: str) -> None:
        """Gives up an instance. Its volumes are destroyed when they are next offered."""
        if self.instances.pop(instance_id, None):
            self.expect_leftovers()

    def wipe(self, task: Task) -> None:
        """As TaskKiller, expunges the instance without waiting for its agent to answer."""
        if self.tasks.pop(task["id"], None):
            self.kill(task)
        self.forget(instance_of(task))

    def _instances_of(self, app_id: str) -> dict[str, volumes.Instance]:
        return {key: one for key, one in self.instances.items() if one["owner"] == app_id}

    def _reservations_of(self, app_id: str) -> dict[str, volumes.Instance]:
        return {key: one for key, one in self._instances_of(app_id).items() if one["volume_ids"]}

    def listed_tasks(self, app_id: str) -> list[Task]:
        """What the API shows: the active tasks, and one for each reservation that has none."""
        tasks = self.tasks_of(app_id)
        busy = {instance_of(task) for task in tasks}
        for instance_id, instance in self._reservations_of(app_id).items():
            # The API has no name for the condition Reserved, and calls it staging.
            state = instance["last_state"] if self._abandons_reservations else STAGING
            if instance_id in busy or state is None:
                continue
            launches = instance["launches"]
            idle = Task(
                id=f"{instance_id}.{launches}" if launches else instance_id,
                owner=app_id,
                version="",
                agent_id=instance["agent_id"],
                host=instance["host"],
                ports=[],
                state=state,
                staged_at=0,
                started_at=None,
                killed=True,
            )
            tasks.append(idle)
        return tasks

    def check_unlocked(self, app_id: str, force: bool) -> None:
        if app_id in self.deployments and not force:
            raise ApiError(
                409,
                "App is locked by one or more deployments. Override with the option '?force=true'.",
                deployments=[{"id": self.deployments[app_id]["id"]}],
            )

    def _deploy(self, app_id: str, action: str, force: bool) -> Json:
        self.check_unlocked(app_id, force)
        step = {"action": action, "app": app_id}
        self.backoffs.pop(app_id, None)
        self.deployments[app_id] = {
            "id": node.new_id(),
            "version": timestamp(time.time()),
            "affectedApps": [app_id],
            "affectedPods": [],
            "steps": [{"actions": [step]}],
            "currentActions": [step | {"readinessCheckResults": []}],
            "currentStep": 1,
            "totalSteps": 1,
        }
        return self.deployments[app_id]

    def _current_tasks(self, app: App) -> list[Task]:
        tasks = self.tasks_of(app["spec"]["id"])
        return [t for t in tasks if t["version"] == app["config_version"] and not t["killed"]]

    def missing_instances(self, app: App) -> int:
        return max(0, int(app["spec"]["instances"]) - len(self._current_tasks(app)))

    def pending(self) -> list[TaskSpec]:
        specs = []
        for app_id, app in self.apps.items():
            if self.backoffs.get(app_id, Backoff()).until > time.time():
                continue
            spec, parts = app["spec"], app_id.strip("/").split("/")
            ports = [one.get("port", 0) for one in spec["portDefinitions"]]
            task = TaskSpec(
                owner=app_id,
                id_prefix="_".join(parts),
                name=".".join(reversed(parts)),
                run=spec,
                env={"MARATHON_APP_ID": app_id, "MARATHON_APP_VERSION": app["version"]},
                version=app["config_version"],
                ports=ports if spec["requirePorts"] else [0] * len(ports),
                roles=spec["acceptedResourceRoles"],
            )
            # DC/OS sets max_instances_per_offer to 100.
            specs += [task] * min(self.missing_instances(app), 100)
        return specs

    def may_place(self, spec: TaskSpec, hostname: str) -> bool:
        hosts = [task["host"] for task in self._current_tasks(self.apps[spec.owner])]
        hosts += [one["host"] for one in self._reservations_of(spec.owner).values()]
        taken = hostname in hosts
        return all(
            _host_pattern(constraint).fullmatch(hostname) and not (taken and "UNIQUE" in constraint)
            for constraint in spec.run["constraints"]
        )

    def waits_for(self, task: Task) -> bool:
        return instance_of(task) in self.instances and not task["killed"]

    def _monitored(self) -> list[Task]:
        """The unreachable tasks that count as gone once their reservation is offered."""
        tasks = self.tasks.values()
        return [task for task in tasks if self._monitors_offers and task["state"] == UNREACHABLE]

    def _on_offer(self, offer: Offer) -> None:
        for task in self._monitored():
            if instance_of(task) in offer.reservations(self.framework_id):
                self._on_update({"task_id": {"value": task["id"]}, "state": GONE})
        super()._on_offer(offer)

    def demand(self) -> list[str]:
        cleaning = self._clean_up_until > time.time()
        wanted = super().demand() + [task["id"] for task in self._monitored()]
        return wanted + ([f"clean-up {self._clean_up_until}"] if cleaning else [])

    def expect_leftovers(self) -> None:
        self._clean_up_until = time.time() + CLEAN_UP_SECONDS

    def clean_up(self, offer: Offer) -> list[Json]:
        """As Marathon's OfferMatcherReconciler, frees what it reserved for unknown instances."""
        operations = []
        for instance_id, resources in offer.reservations(self.framework_id).items():
            if instance_id not in self.instances:
                node.log(f"Removing the reservation and volumes of unknown instance {instance_id}")
                operations += volumes.release(resources)
        return operations

    def place(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        if not volumes.of_app(spec.run):
            return super().place(spec, offer)
        return self._launch_on_reservation(spec, offer) or self._reserve(spec, offer)

    def _launch_on_reservation(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        busy = {instance_of(task) for task in self.tasks_of(spec.owner)}
        if len(busy) >= spec.run["instances"]:
            return []
        offered = offer.reservations(self.framework_id)
        for instance_id, instance in self._reservations_of(spec.owner).items():
            resources = volumes.without_others(offered.get(instance_id, []), instance["volume_ids"])
            if instance_id not in busy and volumes.ids(resources) == set(instance["volume_ids"]):
                instance["launches"] += 1
                instance["agent_id"], instance["last_state"] = offer.agent_id, STAGING
                task_id = f"{instance_id}.{instance['launches']}"
                return [self.launch(task_id, spec, offer, Allocation(resources, instance["ports"]))]
        return []

    def _reserve(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        enough = len(self._reservations_of(spec.owner)) >= spec.run["instances"]
        if enough or not self.framework_id or not self.may_place(spec, offer.hostname):
            return []
        wanted = {
            f"{spec.id_prefix}#{one['containerPath']}#{node.new_id()}": one
            for one in volumes.of_app(spec.run)
        }
        mounts = offer.mount_disks(volumes.sizes(wanted, "mount"))
        if mounts is None:
            return []
        disk = spec.run["disk"] + sum(volumes.sizes(wanted, "root").values())
        allocation = offer.allocate(spec._replace(run=spec.run | {"disk": disk}))
        if allocation is None:
            return []
        offer.remove(list(mounts.values()))
        instances = self._instances_of(spec.owner).items()
        abandoned = ((key, one["launches"]) for key, one in instances if not one["volume_ids"])
        instance_id, launches = next(abandoned, (f"{spec.id_prefix}.{node.new_id()}", 0))
        self.instances[instance_id] = volumes.Instance(
            owner=spec.owner,
            host=offer.hostname,
            agent_id=offer.agent_id,
            ports=allocation.ports,
            volume_ids=list(wanted),
            reserved_at=time.time(),
            launches=launches,
            last_state=None,
        )
        return volumes.reserve(self.framework_id, instance_id, allocation.resources, wanted, mounts)

    def task_ended(self, task: Task, status: Json) -> None:
        if instance := self.instances.get(instance_of(task)):
            is_gone = task["state"] in (GONE_BY_OPERATOR, "TASK_LOST")
            instance["last_state"] = GONE if is_gone else task["state"]
            # A task that has ended before its agent is marked gone gets no further update, so its
            # instance waits in every version.
            if task["state"] == GONE_BY_OPERATOR and self._abandons_reservations:
                instance["volume_ids"] = []
        app, now = self.apps.get(task["owner"]), time.time()
        if app is None or task["killed"]:
            return
        app["last_failure"] = {
            "appId": task["owner"],
            "taskId": task["id"],
            "state": task["state"],
            "message": status.get("message", ""),
            "host": task["host"],
            "slaveId": task["agent_id"],
            "timestamp": timestamp(now),
            "version": task["version"],
        }
        if task["state"] in BACKOFF_STATES:
            spec, last = app["spec"], self.backoffs.get(task["owner"], Backoff()).seconds
            if now - (task["started_at"] or now) > VIABLE_SECONDS:
                last = 0
            seconds = max(spec["backoffSeconds"], last * spec["backoffFactor"])
            seconds = min(seconds, spec["maxLaunchDelaySeconds"])
            self.backoffs[task["owner"]] = Backoff(seconds, now + seconds)

    def converge(self) -> float | None:
        for task in self.tasks.values():
            if task["owner"] not in self.apps and not task["killed"]:
                self.kill(task)
        for app in self.apps.values():
            self._kill_surplus(app)
        for app_id in list(self.deployments):
            if self._is_deployed(app_id):
                del self.deployments[app_id]
        now = time.time()
        deadlines = [self._clean_up_until, *(one.until for one in self.backoffs.values())]
        for instance_id, instance in list(self.instances.items()):
            if instance["last_state"] is None:  # Mesos drops a failed RESERVE silently
                deadlines.append(instance["reserved_at"] + RESERVATION_SECONDS)
                if deadlines[-1] <= now:
                    self.forget(instance_id)
        return min((one for one in deadlines if one > now), default=None)

    def _kill_surplus(self, app: App) -> None:
        """Scales down, and kills outdated tasks as far as minimumHealthCapacity allows."""
        spec, current = app["spec"], self._current_tasks(app)
        for task in current[spec["instances"] :]:
            self.kill(task)
        alive = [task for task in self.tasks_of(spec["id"]) if not task["killed"]]
        minimum = math.ceil(spec["instances"] * spec["upgradeStrategy"]["minimumHealthCapacity"])
        if volumes.of_app(spec):  # a replacement needs the volume of the task it replaces
            minimum = min(minimum, spec["instances"] - 1)
        spare = sum(task["state"] == RUNNING for task in alive) - minimum
        for task in alive:
            if task not in current and (task["state"] != RUNNING or spare > 0):
                spare -= task["state"] == RUNNING
                self.kill(task)

    def _is_deployed(self, app_id: str) -> bool:
        app, tasks = self.apps.get(app_id), self.tasks_of(app_id)
        if app is None:
            return not tasks
        running = [task for task in self._current_tasks(app) if task["state"] == RUNNING]
        return bool(len(tasks) == len(running) == app["spec"]["instances"])
