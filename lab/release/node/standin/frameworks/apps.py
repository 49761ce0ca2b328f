"""Marathon's scheduler: app definitions, deployments, and keeping instances running."""

import math
import re
import time
from collections import Counter
from typing import NamedTuple, NotRequired, TypedDict

from .. import node, zookeeper
from . import constraints, health_checks, volumes
from .constraints import Placement
from .driver import Json
from .health import Health, HealthMonitor
from .launch_queue import OfferStatistics
from .offers import Allocation, Offer, TaskSpec
from .readiness import ReadinessMonitor
from .scheduler import FINISHED, RUNNING, STAGING, STARTING, UNREACHABLE, Scheduler, Task
from .service import ApiError, invalid, timestamp, validate_run, with_defaults
from .task_ids import instance_of, next_launch, resident_task_id

KEPT_VERSIONS = 10
GONE, GONE_BY_OPERATOR = "TASK_GONE", "TASK_GONE_BY_OPERATOR"
# TaskFailure.isFailureState, so neither a drain nor an unreachable agent leaves a lastTaskFailure.
FAILURE_STATES = (
    "TASK_FAILED",
    "TASK_ERROR",
    "TASK_LOST",
    "TASK_DROPPED",
    "TASK_UNKNOWN",
    GONE,
    GONE_BY_OPERATOR,
)
BACKOFF_STATES = {FINISHED, *FAILURE_STATES} - {"TASK_UNKNOWN"}  # NotifyRateLimiterStep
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
    "readinessCheckResults",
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
    "readinessChecks": [],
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
    config_version: str  # of the last change other than scaling; older tasks are outdated
    versions: dict[str, Json]  # newest first, each with its versionInfo
    last_failure: NotRequired[Json]
    pod: NotRequired[Json]  # the definition from which `spec` was derived


class Backoff(NamedTuple):
    seconds: float = 0
    until: float = 0


class Wait(NamedTuple):
    config_version: str
    since: float


def version_info(app: App) -> Json:
    derived = {"lastScalingAt": app["version"], "lastConfigChangeAt": app["config_version"]}
    return dict(app["versions"][app["version"]].get("versionInfo", derived))


def is_current(app: App, version: str) -> bool:
    """Scaling makes a new version, which only the tasks that it adds have."""
    return version >= app["config_version"]


def parse_id(given: str) -> str:
    absolute = "/" + given.strip("/")
    if not re.fullmatch(r"(/[a-z0-9]([a-z0-9.-]*[a-z0-9])?)+", absolute):
        raise invalid("/id", "must fully match regular expression")
    return absolute


def parse_app(given: Json) -> Json:
    """Returns the definition with its defaults, or raises ApiError."""
    given = given | {"container": volumes.parse_container(given.get("container"))}
    defaults = DEFAULTS | (volumes.RESIDENT_DEFAULTS if volumes.of_app(given) else {})
    if given.get("unreachableStrategy") == "disabled":
        defaults["unreachableStrategy"] = "disabled"
    spec = with_defaults({key: given[key] for key in given if key not in READ_ONLY}, defaults)
    if volumes.of_app(spec):
        volumes.validate_resident(spec)
    spec["id"] = parse_id(spec["id"])
    if spec.get("uris") and spec["fetch"]:
        raise invalid("/uris", "may not be set in conjunction with fetch")
    validate_run(spec)
    if spec["fetch"]:
        raise invalid("/", "the stand-in runs plain commands: no images or URIs")
    if not all(isinstance(one, dict) for one in spec["portDefinitions"]):
        raise invalid("/portDefinitions", "must hold objects")
    ports = [one.get("port", 0) for one in spec["portDefinitions"]]
    if spec.pop("ports", ports) != ports and given.get("portDefinitions") is not None:
        raise invalid("/", "cannot specify both ports and port definitions")
    for constraint in spec["constraints"]:
        constraints.validate(constraint)
    spec["healthChecks"] = health_checks.parse_health_checks(spec)
    spec["readinessChecks"] = health_checks.parse_readiness_checks(spec)
    strategy = spec["unreachableStrategy"]
    if (
        strategy != "disabled"
        and strategy["inactiveAfterSeconds"] > strategy["expungeAfterSeconds"]
    ):
        raise invalid("/unreachableStrategy", "inactiveAfterSeconds exceeds expungeAfterSeconds")
    return spec


class AppScheduler(Scheduler):
    def __init__(self, session: zookeeper.Session, info: Json, version: str) -> None:
        branch = tuple(map(int, version.split(".")[:2]))
        self.has_roles = branch >= (1, 9)
        roles = {"roles": [volumes.ROLE]} if self.has_roles else {"role": volumes.ROLE}
        super().__init__(session, info | roles, branch)
        # Marathon 1.7 dropped UnreachableReservedOfferMonitor (MARATHON-8272).
        self._monitors_offers = version.startswith("1.6.")
        # Marathon 1.8 dropped the condition Reserved, and learned to abandon a reservation
        # (MARATHON-8607).
        self._abandons_reservations = not version.startswith(("1.6.", "1.7."))
        # From 1.8 on, an instance outlives its task even without volumes (Instance.isScheduled).
        self.relaunches = not version.startswith(("1.6.", "1.7."))
        # maintenance_mode is on by default from 1.7, and DC/OS 1.11 does not enable it.
        self._heeds_maintenance = not version.startswith("1.6.")
        self.apps: dict[str, App] = self.state.setdefault("apps", {})  # and pods
        self.deployments: dict[str, Json] = self.state.setdefault("deployments", {})  # by app id
        self.groups: dict[str, Json] = self.state.setdefault("groups", {})  # the posted ones
        self.instances: dict[str, volumes.Instance] = self.state.setdefault("instances", {})
        self.backoffs: dict[str, Backoff] = {}
        self._clean_up_until = 0.0
        # The last tasks of the instances without volumes that wait for a relaunch.
        self._ended: list[Task] = self.state.setdefault("ended", [])
        self._unmatched: set[str] = set()  # the apps that the present offer does not serve
        self.queue: dict[str, Wait] = {}
        # They last as long as the app's TaskLauncherActor, which nothing stops from 1.8 on.
        self.statistics: dict[str, OfferStatistics] = {}
        self._withheld: Counter[str] = Counter()  # wiped instances, by the app that is deployed
        self.readiness = ReadinessMonitor(self)
        self.health = HealthMonitor(self)
        for task in self.tasks.values():
            self.health.record_status(task)
        if self.has_roles:
            self._info["roles"] = sorted({volumes.ROLE, *map(self._role_of, self.apps)})

    def _role_of(self, app_id: str) -> str:
        role = self.apps[app_id]["spec"].get("role") if self.has_roles else None
        return role or volumes.ROLE

    def role_field(self, app_id: str) -> Json:
        return {"role": self._role_of(app_id)} if self.has_roles else {}

    def enforces_role(self, group_id: str) -> bool:
        """DC/OS sets new_group_enforce_role to `top`. A group from before 1.9 enforces none."""
        apps = (app for app_id, app in self.apps.items() if app_id.startswith(f"{group_id}/"))
        is_new = all("role" in app["spec"] for app in apps)
        return bool(self.groups.get(group_id, {}).get("enforceRole", is_new))

    def _with_role(self, spec: Json) -> Json:
        """As RoleSettings.forService."""
        group, is_nested, _ = spec["id"][1:].partition("/")
        valid = [volumes.ROLE]
        if is_nested:
            valid = [group] if self.enforces_role(f"/{group}") else [*valid, group]
        if spec["id"] in self.apps:
            valid.append(self._role_of(spec["id"]))
        else:
            spec = {"role": valid[0]} | spec
        if spec.get("role", valid[0]) not in valid:
            raise invalid("/role", f"expected one of: [{', '.join(valid)}]")
        return spec

    def put(
        self, spec: Json, *, force: bool, restart: bool = False, pod: Json | None = None
    ) -> Json:
        """Creates or updates an app, and returns its deployment."""
        old = self.apps.get(spec["id"])
        if old and "pod" in old:
            raise invalid("/id", "a pod has this id")
        if self.has_roles:
            spec = self._with_role(spec)
        if old:
            volumes.validate_update(old["spec"], spec)
        action, config_version = "RestartApplication" if old else "StartApplication", None
        changed_at = None
        if old and old["spec"] | {"instances": spec["instances"]} == spec:
            # GroupVersioningUtil counts a restart as scaling, although it replaces the tasks.
            changed_at = version_info(old)["lastConfigChangeAt"]
            if not restart:
                action, config_version = "ScaleApplication", old["config_version"]
        deployment = self._deploy(spec["id"], action, force, is_pod=pod is not None)
        version = deployment["version"]
        info = {"lastScalingAt": version, "lastConfigChangeAt": changed_at or version}
        versions = {version: spec | {"versionInfo": info}} | (old["versions"] if old else {})
        kept = {*list(versions)[:KEPT_VERSIONS], *(t["version"] for t in self.tasks.values())}
        self.apps[spec["id"]] = App(
            spec=spec,
            version=version,
            config_version=config_version or version,
            versions={key: one for key, one in versions.items() if key in kept},
        )
        if old and "last_failure" in old:
            self.apps[spec["id"]]["last_failure"] = old["last_failure"]
        if pod:
            self.apps[spec["id"]]["pod"] = pod
        if self.has_roles:
            self.add_role(self._role_of(spec["id"]))
        return deployment

    def delete(self, app_id: str, *, force: bool) -> Json:
        deployment = self._deploy(
            app_id, "StopApplication", force, is_pod="pod" in self.apps[app_id]
        )
        del self.apps[app_id]
        if not self.relaunches:
            self.statistics.pop(app_id, None)
        for instance_id in self._instances_of(app_id):
            self.forget(instance_id)
        return deployment

    def forget(self, instance_id: str) -> None:
        """Gives up an instance. Its volumes are destroyed when they are next offered."""
        if self.instances.pop(instance_id, None):
            self.expect_leftovers()

    def wipe(self, task: Task) -> None:
        """As TaskKiller, expunges the instance without waiting for its agent to answer.

        TaskReplaceActor replaces one of its own instances only when an outdated one next ends.
        """
        app_id = task["owner"]
        steps = self.deployments.get(app_id, {}).get("currentActions", [])
        if not is_current(self.apps[app_id], task["version"]):
            del self._withheld[app_id]
        elif self.relaunches and any(one["action"] == "RestartApplication" for one in steps):
            self._withheld[app_id] += 1
        self._revival.changes += 3  # its goal, its removal, and the new instance
        if self.tasks.pop(task["id"], None):
            self.kill(task)
        self.forget(instance_of(task))
        self._ended[:] = [one for one in self._ended if one["id"] != task["id"]]

    def replace(self, task: Task) -> None:
        """Kills a task, whose replacement is launched once it has ended.

        As in KillAction, an unreachable one is given up, or left alone if it has volumes.
        """
        if task["id"] not in self.tasks or task["killed"]:
            return
        if task["state"] != UNREACHABLE:
            self.kill(task)
            task["keeps_place"] = True
        elif instance_of(task) not in self.instances:
            del self.tasks[task["id"]]

    def kill_unhealthy(self, task: Task, health: Health) -> None:
        message = f"Task was killed since health check failed. Reason: {health.last_failure_cause}"
        self._record_failure(task, "TASK_KILLED", message, health.last_failure)
        self.replace(task)

    def spec_of(self, task: Task) -> Json | None:
        """The definition from which the task was launched, or else the latest."""
        app = self.apps.get(task["owner"])
        return app["versions"].get(task["version"], app["spec"]) if app else None

    def _instances_of(self, app_id: str) -> dict[str, volumes.Instance]:
        return {key: one for key, one in self.instances.items() if one["owner"] == app_id}

    def _reservations_of(self, app_id: str) -> dict[str, volumes.Instance]:
        return {key: one for key, one in self._instances_of(app_id).items() if one["volume_ids"]}

    def _version_of(self, instance: volumes.Instance) -> str:
        """That of its next task."""
        app, version = self.apps[instance["owner"]], instance.get("version", "")
        return version if is_current(app, version) else app["version"]

    def listed_tasks(self, app_id: str) -> list[Task]:
        """What the API shows: the active tasks, and the last of each instance that has none."""
        tasks = self.tasks_of(app_id) + [one for one in self._ended if one["owner"] == app_id]
        busy = {instance_of(task) for task in tasks}
        for instance_id, instance in self._reservations_of(app_id).items():
            # The API has no name for the condition Reserved, and calls it staging.
            state = instance["last_state"] if self._abandons_reservations else STAGING
            if instance_id in busy or state is None:
                continue
            idle = Task(
                id=resident_task_id(instance_id, instance["launches"]),
                owner=app_id,
                version=self._version_of(instance),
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

    def _deploy(self, app_id: str, action: str, force: bool, *, is_pod: bool) -> Json:
        self.check_unlocked(app_id, force)
        actions = [action, "ScaleApplication"] if action == "StartApplication" else [action]
        steps = [{"action": one, "app": app_id} for one in actions]
        if is_pod:
            steps = [{"action": a.replace("Application", "Pod"), "pod": app_id} for a in actions]
        del self._withheld[app_id]
        if action != "ScaleApplication":
            self.backoffs.pop(app_id, None)
        self.deployments[app_id] = {
            "id": node.new_id(),
            "version": timestamp(time.time()),
            "affectedApps": [] if is_pod else [app_id],
            "affectedPods": [app_id] if is_pod else [],
            "steps": [{"actions": [step]} for step in steps],
            "currentActions": steps[-1:],
            "currentStep": len(steps),
            "totalSteps": len(steps),
        }
        return self.deployments[app_id]

    def current_tasks(self, app: App) -> list[Task]:
        """The tasks that count toward `instances`."""
        return [
            task
            for task in self.tasks_of(app["spec"]["id"])
            if is_current(app, task["version"])
            and (not task["killed"] or task.get("keeps_place"))
            and not self._is_inactive(task)
        ]

    def _unreachable_deadline(self, task: Task, key: str) -> float:
        """When a limit of the task's unreachableStrategy is reached."""
        spec = self.spec_of(task)
        if task["state"] != UNREACHABLE or not spec or spec["unreachableStrategy"] == "disabled":
            return math.inf
        return float(task.get("since", 0) + spec["unreachableStrategy"][key])

    def _is_inactive(self, task: Task) -> bool:
        return self._unreachable_deadline(task, "inactiveAfterSeconds") <= time.time()

    def missing_instances(self, app: App) -> int:
        withheld = self._withheld[app["spec"]["id"]] if app["spec"]["id"] in self.deployments else 0
        return max(0, int(app["spec"]["instances"]) - len(self.current_tasks(app)) - withheld)

    def queued_instances(self, app: App) -> int:
        """From 1.8 on, LaunchStats also counts those whose task has no status yet."""
        staging = sum(task["state"] == STAGING for task in self.current_tasks(app))
        return self.missing_instances(app) + (staging if self.relaunches else 0)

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
                env={"MARATHON_APP_ID": app_id},
                version=app["version"],
                ports=ports if spec["requirePorts"] else [0] * len(ports),
                roles=spec["acceptedResourceRoles"],
            )
            # DC/OS sets max_instances_per_offer to 100.
            specs += [task] * min(self.missing_instances(app), 100)
        return specs

    def new_task_id(self, spec: TaskSpec) -> str:
        for task in self._ended:
            if task["owner"] == spec.owner:
                return next_launch(task["id"])
        pod = self.apps[spec.owner].get("pod")
        if not pod and not self.relaunches:
            return super().new_task_id(spec)
        container = pod["containers"][0]["name"] if pod else "_app"
        launch = ".1" if self.relaunches else ""
        return f"{spec.id_prefix}.instance-{node.new_id()}.{container}{launch}"

    def launch(self, task_id: str, spec: TaskSpec, offer: Offer, allocation: Allocation) -> Json:
        if ended := next((one for one in self._ended if next_launch(one["id"]) == task_id), None):
            self._ended.remove(ended)
            spec = spec._replace(version=ended["version"])
        spec = spec._replace(
            env=spec.env | {"MARATHON_APP_VERSION": spec.version},
            health_check=health_checks.for_mesos(spec.run, allocation.ports),
        )
        if pod := self.apps[spec.owner].get("pod"):
            ports = zip(health_checks.port_names(spec.run), allocation.ports, strict=True)
            env = {f"ENDPOINT_{name}".upper(): str(port) for name, port in ports}
            spec = spec._replace(name=pod["containers"][0]["name"], env=spec.env | env)
        return super().launch(task_id, spec, offer, allocation)

    def _is_closed(self, offer: Offer) -> bool:
        return self._heeds_maintenance and offer.is_in_maintenance(time.time())

    def may_place(self, spec: TaskSpec, offer: Offer) -> bool:
        # TaskLauncherActor leaves unreachable instances out.
        tasks = [t for t in self.current_tasks(self.apps[spec.owner]) if t["state"] != UNREACHABLE]
        instances = {instance_of(task): task for task in tasks} | self._reservations_of(spec.owner)
        placed = [Placement(one["host"], one.get("attributes", {})) for one in instances.values()]
        offered = Placement(offer.hostname, offer.attributes)
        return not self._is_closed(offer) and all(
            constraints.is_met(one, offered, placed) for one in spec.run["constraints"]
        )

    def waits_for(self, task: Task) -> bool:
        is_expunged = self._unreachable_deadline(task, "expungeAfterSeconds") <= time.time()
        return not task["killed"] and not is_expunged

    def _monitored(self) -> list[Task]:
        """The unreachable tasks that count as gone once their reservation is offered."""
        tasks = self.tasks.values()
        return [task for task in tasks if self._monitors_offers and task["state"] == UNREACHABLE]

    def _on_offer(self, offer: Offer) -> None:
        for task in self._monitored():
            if instance_of(task) in offer.reservations(self.framework_id):
                self._on_update({"task_id": {"value": task["id"]}, "state": GONE})
        self._unmatched.clear()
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
        if spec.owner in self._unmatched or offer.role not in (None, self._role_of(spec.owner)):
            return []
        if volumes.of_app(spec.run):
            operations = self._launch_on_reservation(spec, offer) or self._reserve(spec, offer)
        else:
            operations = super().place(spec, offer)
        statistics = self.statistics.setdefault(spec.owner, OfferStatistics())
        if operations:
            statistics.record_used()
        else:
            statistics.record_unused(offer.agent_id, self._decline_reason(spec, offer))
            self._unmatched.add(spec.owner)
        return operations

    def _decline_reason(self, spec: TaskSpec, offer: Offer) -> str:
        """The first reason in Marathon's order.

        It is never AgentMaintenance, because ResourceMatcher adds UnfulfilledConstraint with it.
        """
        reservations = self._reservations_of(spec.owner)
        if self._is_closed(offer) and reservations.keys() & offer.reservations(self.framework_id):
            return "UnfulfilledConstraint"
        if len(reservations) >= spec.run["instances"]:
            return "NoCorrespondingReservationFound"
        if not offer.usable(spec):
            return "UnfulfilledRole"
        if not self.may_place(spec, offer):
            return "UnfulfilledConstraint"
        wanted = {one["containerPath"]: one for one in volumes.of_app(spec.run)}
        disk = spec.run["disk"] + sum(volumes.sizes(wanted, "root").values())
        if shortage := offer.shortage(spec._replace(run=spec.run | {"disk": disk})):
            return shortage
        has_mounts = offer.mount_disks(volumes.sizes(wanted, "mount")) is not None
        return "InsufficientPorts" if has_mounts else "InsufficientDisk"

    def _launch_on_reservation(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        busy = {instance_of(task) for task in self.tasks_of(spec.owner)}
        if len(busy) >= spec.run["instances"] or self._is_closed(offer):
            return []
        offered = offer.reservations(self.framework_id)
        for instance_id, instance in self._reservations_of(spec.owner).items():
            resources = volumes.without_others(offered.get(instance_id, []), instance["volume_ids"])
            if instance_id not in busy and volumes.ids(resources) == set(instance["volume_ids"]):
                instance["launches"] += 1
                instance["agent_id"], instance["last_state"] = offer.agent_id, STAGING
                instance["version"] = self._version_of(instance)
                spec = spec._replace(version=instance["version"])
                task_id = resident_task_id(instance_id, instance["launches"])
                return [self.launch(task_id, spec, offer, Allocation(resources, instance["ports"]))]
        return []

    def _reserve(self, spec: TaskSpec, offer: Offer) -> list[Json]:
        enough = len(self._reservations_of(spec.owner)) >= spec.run["instances"]
        if enough or not self.framework_id or not self.may_place(spec, offer):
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
        kind = "instance-" if self.relaunches else ""
        instance_id, launches = next(abandoned, (f"{spec.id_prefix}.{kind}{node.new_id()}", 0))
        self.instances[instance_id] = volumes.Instance(
            owner=spec.owner,
            host=offer.hostname,
            agent_id=offer.agent_id,
            attributes=offer.attributes,
            ports=allocation.ports,
            volume_ids=list(wanted),
            reserved_at=time.time(),
            launches=launches,
            last_state=None,
        )
        role = self._role_of(spec.owner)
        return volumes.reserve(
            self.framework_id, role, instance_id, allocation.resources, wanted, mounts
        )

    def task_updated(self, task: Task) -> None:
        self.health.record_status(task)
        app = self.apps.get(task["owner"])
        is_starting = task["state"] in (STARTING, RUNNING) and not task["started_at"]
        # RateLimiter.advanceDelay: each start makes an existing delay begin again.
        if app and is_starting and is_current(app, task["version"]) and (last := self._delay(app)):
            self.backoffs[task["owner"]] = Backoff(last, time.time() + last)

    def _delay(self, app: App) -> float:
        """RateLimiter forgets a delay that began more than maxLaunchDelaySeconds ago."""
        seconds, until = self.backoffs.get(app["spec"]["id"], Backoff())
        is_forgotten = time.time() > until - seconds + app["spec"]["maxLaunchDelaySeconds"]
        return 0 if is_forgotten else seconds

    def _record_failure(self, task: Task, state: str, message: str, at: float | None) -> None:
        if app := self.apps.get(task["owner"]):
            app["last_failure"] = {
                "appId": task["owner"],
                "taskId": task["id"],
                "state": state,
                "message": message,
                "host": task["host"],
                "slaveId": task["agent_id"],
                "timestamp": timestamp(at or time.time()),
                "version": task["version"],
            }

    def task_ended(self, task: Task, status: Json) -> None:
        is_stopped = task["killed"] and not task.get("keeps_place")
        if instance := self.instances.get(instance_of(task)):
            if is_stopped:
                instance.pop("version", None)
            is_gone = task["state"] in (GONE_BY_OPERATOR, "TASK_LOST")
            instance["last_state"] = GONE if is_gone else task["state"]
            # A task that has ended before its agent is marked gone gets no further update, so its
            # instance waits in every version.
            if task["state"] == GONE_BY_OPERATOR and self._abandons_reservations:
                instance["volume_ids"] = []
        app, now = self.apps.get(task["owner"]), time.time()
        is_outdated = app and not is_current(app, task["version"])
        if is_outdated:
            del self._withheld[task["owner"]]
        if app is None or is_stopped:
            return
        if task["state"] in FAILURE_STATES:
            self._record_failure(task, task["state"], status.get("message", ""), now)
        if is_outdated:
            return
        is_ephemeral = ".instance-" in task["id"] and not volumes.of_app(app["spec"])
        if self.relaunches and is_ephemeral and task["state"] != UNREACHABLE:
            state = GONE if task["state"] in (GONE_BY_OPERATOR, "TASK_LOST") else task["state"]
            self._ended.append(task | {"state": state, "killed": True})
        if status.get("reason") == "REASON_AGENT_DRAINING":
            self.backoffs.pop(task["owner"], None)
        elif task["state"] in BACKOFF_STATES:
            spec = app["spec"]
            seconds = max(spec["backoffSeconds"], self._delay(app) * spec["backoffFactor"])
            seconds = min(seconds, spec["maxLaunchDelaySeconds"])
            self.backoffs[task["owner"]] = Backoff(seconds, now + seconds)

    def converge(self) -> float | None:
        start = time.time()
        for task in self.tasks.values():
            if task["owner"] not in self.apps and not task["killed"]:
                self.kill(task)
        deadlines = self._expunge_unreachable() + self.health.start_due_checks()
        self.readiness.start_checks()
        for app in self.apps.values():
            self._kill_surplus(app)
        self._update_queue()
        for app_id in list(self.deployments):
            if self._is_deployed(app_id):
                del self.deployments[app_id]
        now = time.time()
        deadlines += [self._clean_up_until, *(one.until for one in self.backoffs.values())]
        for instance_id, instance in list(self.instances.items()):
            if instance["last_state"] is None:  # Mesos drops a failed RESERVE silently
                deadlines.append(instance["reserved_at"] + RESERVATION_SECONDS)
                if deadlines[-1] <= now:
                    self.forget(instance_id)
        upcoming = [one for one in deadlines if one > start]
        return min(upcoming, default=None)

    def _expunge_unreachable(self) -> list[float]:
        """Returns the times at which further tasks become inactive or are expunged."""
        deadlines = []
        for task in list(self.tasks.values()):
            keys = ("inactiveAfterSeconds", "expungeAfterSeconds")
            inactive, expunge = (self._unreachable_deadline(task, key) for key in keys)
            if expunge <= time.time():
                del self.tasks[task["id"]]
            elif expunge < math.inf:
                deadlines += [inactive, expunge]
        return deadlines

    def _update_queue(self) -> None:
        previous, self.queue, kept = self.queue, {}, []
        for app_id, app in self.apps.items():
            if not self.queued_instances(app):
                continue
            statistics = self.statistics.setdefault(app_id, OfferStatistics())
            wait = previous.get(app_id)
            if not wait or wait.config_version != app["config_version"]:
                # Before 1.8, `since` is the start of the launcher, not of this wait.
                since = time.time() if self.relaunches else statistics.created_at
                wait = Wait(app["config_version"], since)
            self.queue[app_id] = wait
            ours = (one for one in self._ended if one["owner"] == app_id)
            ended = [one for one in ours if is_current(app, one["version"])]
            kept += ended[: self.missing_instances(app)]
        self._ended[:] = kept

    def _is_ready(self, task: Task) -> bool:
        """Whether a deployment can count on a new task."""
        is_up = task["state"] == RUNNING and not task["killed"]
        return is_up and self.health.passes_all(task) and not self.readiness.is_awaited(task)

    def _kill_surplus(self, app: App) -> None:
        """Scales down, and kills outdated tasks as far as minimumHealthCapacity allows."""
        spec, current = app["spec"], self.current_tasks(app)
        for task in current[spec["instances"] :]:
            self.kill(task)
        alive = [task for task in self.tasks_of(spec["id"]) if not task["killed"]]
        minimum = math.ceil(spec["instances"] * spec["upgradeStrategy"]["minimumHealthCapacity"])
        if volumes.of_app(spec):  # a replacement needs the volume of the task it replaces
            minimum = min(minimum, spec["instances"] - 1)
        outdated = [task for task in alive if not is_current(app, task["version"])]
        spare = sum(task["state"] == RUNNING for task in outdated) - minimum
        spare += sum(map(self._is_ready, current))
        for task in outdated:
            if task["state"] != RUNNING or spare > 0:
                spare -= task["state"] == RUNNING
                self.kill(task)

    def _is_deployed(self, app_id: str) -> bool:
        app, tasks = self.apps.get(app_id), self.tasks_of(app_id)
        if app is None:
            return not tasks
        active = [task for task in tasks if not self._is_inactive(task)]
        ready = [task for task in self.current_tasks(app) if self._is_ready(task)]
        return bool(len(active) == len(ready) == app["spec"]["instances"])
