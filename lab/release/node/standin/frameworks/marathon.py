"""dcos-marathon: the part of Marathon's REST API that the `dcos` CLI and dcosforge use."""

import re
import time
from posixpath import dirname

from .. import mesos, node, web, zookeeper
from .apps import App, AppScheduler, Backoff, parse_app, parse_id, version_info
from .driver import Json
from .pod_api import POD_PATH, pod_view, route_pod
from .scheduler import FAILOVER_SECONDS, RUNNING, STAGING, Task
from .service import (
    ApiError,
    Service,
    flag,
    invalid,
    json_body,
    json_response,
    timestamp,
    with_defaults,
)
from .task_ids import instance_id_in, instance_of
from .volumes import PRINCIPAL, ROLE

PORT = 8080
APP_PATH = re.compile(r"/v2/apps/?(/[^/].*?)(?:/(tasks|versions|restart)(?:/([^/]+))?)?")
TASK_ID = re.compile(r".+[._][^_.]+")
STATUS_FILTERS = {"running": RUNNING, "staging": STAGING}
# app.raml marks these omitEmpty.
OMITTED_IF_EMPTY = (
    "constraints",
    "dependencies",
    "env",
    "fetch",
    "healthChecks",
    "readinessChecks",
)
LABEL_SELECTOR = re.compile(r"([-\w.]+)(?:\s*(==|!=)\s*([-\w.]+))?")
PAGE = """<!doctype html><title>Marathon (stand-in)</title><h1>Marathon</h1>
<p>Stand-in of a lab; not Marathon.</p><pre id="s"></pre><script>
fetch("../v2/apps").then(r => r.json()).then(v => s.textContent = JSON.stringify(v, null, 1))
</script>
"""


def volume_view(app_id: str, volume_id: str) -> Json:
    _, path, uuid = volume_id.split("#")
    return {"runSpecId": app_id, "containerPath": path, "uuid": uuid, "persistenceId": volume_id}


def task_view(scheduler: AppScheduler, task: Task) -> Json:
    """As Marathon's TaskConversion, gives times and a version only for an active task."""
    instance = scheduler.instances.get(instance_of(task))
    volume_ids = instance["volume_ids"] if instance else []
    view: Json = {
        "id": task["id"],
        "appId": task["owner"],
        "state": task["state"],
        "slaveId": task["agent_id"],
        "host": task["host"],
        "ipAddresses": [{"ipAddress": task["host"], "protocol": "IPv4"}],
        "ports": [],
        "servicePorts": [],
        "healthCheckResults": [one.view(task) for one in scheduler.health.results(task)],
        "localVolumes": [volume_view(task["owner"], one) for one in volume_ids],
    }
    if task["id"] in scheduler.tasks:
        view |= {"version": task["version"], "stagedAt": timestamp(task["staged_at"])}
        view |= {"startedAt": timestamp(task["started_at"])} if task["started_at"] else {}
        view["ports"] = task["ports"]
        if task["state"] == STAGING:  # the addresses come with a status
            view["ipAddresses"] = []
    return view | scheduler.role_field(task["owner"])


def task_views(scheduler: AppScheduler, tasks: list[Task]) -> list[Json]:
    return [task_view(scheduler, task) for task in tasks]


def plain_apps(scheduler: AppScheduler) -> dict[str, App]:
    """Only /v2/pods shows a pod's tasks, and only it kills them."""
    return {app_id: app for app_id, app in scheduler.apps.items() if "pod" not in app}


def all_tasks(scheduler: AppScheduler) -> list[Task]:
    return [task for app_id in plain_apps(scheduler) for task in scheduler.listed_tasks(app_id)]


def list_tasks(scheduler: AppScheduler, query: dict[str, list[str]]) -> list[Json]:
    """The filter compares conditions, so `staging` does not select an idle reservation."""
    names = [one.lower() for one in query.get("status", []) + query.get("status[]", [])]
    tasks = all_tasks(scheduler)
    if states := {STATUS_FILTERS[name] for name in names if name in STATUS_FILTERS}:
        tasks = [one for one in tasks if one["state"] in states and one["id"] in scheduler.tasks]
    return task_views(scheduler, tasks)


def definition_view(scheduler: AppScheduler, app: App, version: str | None = None) -> Json:
    version = version or app["version"]
    shown = {
        key: value
        for key, value in app["versions"][version].items()
        if value or (value is not None and key not in OMITTED_IF_EMPTY)
    }
    implied = {"version": version, "versionInfo": version_info(app)}
    return implied | scheduler.role_field(shown["id"]) | shown


def app_view(scheduler: AppScheduler, app: App, *embeds: str) -> Json:
    tasks = scheduler.tasks_of(app["spec"]["id"])
    states = [task["state"] for task in tasks]
    alive = [[one.is_alive for one in scheduler.health.results(task)] for task in tasks]
    deployment = scheduler.deployments.get(app["spec"]["id"])
    view = definition_view(scheduler, app) | {
        "tasksStaged": states.count(STAGING),
        "tasksRunning": states.count(RUNNING),
        "tasksHealthy": sum(all(results) for results in alive if results),
        "tasksUnhealthy": sum(not all(results) for results in alive),
        "deployments": [{"id": deployment["id"]}] if deployment else [],
    }
    if "readiness" in embeds:
        view["readinessCheckResults"] = scheduler.readiness.results(app["spec"]["id"])
    if {"tasks", "failures"} & set(embeds):
        view["tasks"] = task_views(scheduler, scheduler.listed_tasks(app["spec"]["id"]))
    if {"lastTaskFailure", "failures"} & set(embeds) and "last_failure" in app:
        view["lastTaskFailure"] = app["last_failure"]
    return view


def embeds_of(query: dict[str, list[str]]) -> list[str]:
    return [re.sub(r"^apps?\.", "", one) for one in query.get("embed", [])]


def list_apps(scheduler: AppScheduler, query: dict[str, list[str]]) -> list[Json]:
    """As Marathon's AppsResource.search: `id` matches any part of an id, in either case."""
    part = query.get("id", [""])[0].lower()
    apps = [app for app_id, app in plain_apps(scheduler).items() if part in app_id]
    for selector in query["label"][0].split(",") if "label" in query else []:
        if not (match := LABEL_SELECTOR.fullmatch(selector.strip())):
            raise ApiError(422, "The stand-in selects labels by KEY, KEY==VALUE and KEY!=VALUE")
        key, operator, value = match.groups()
        apps = [app for app in apps if key in app["spec"]["labels"]]
        if operator:
            apps = [a for a in apps if (a["spec"]["labels"][key] == value) == (operator == "==")]
    return [app_view(scheduler, app, *embeds_of(query)) for app in apps]


def group_ids(scheduler: AppScheduler) -> set[str]:
    """The posted groups, and those that follow from the ids of apps and groups."""
    ids = [*scheduler.apps, *scheduler.groups]
    parents = (one[: slash.start()] or "/" for one in ids for slash in re.finditer("/", one))
    return {"/", *scheduler.groups, *parents}


def group_view(scheduler: AppScheduler, group_id: str, embeds: list[str]) -> Json:
    ids = group_ids(scheduler)
    if group_id not in ids:
        raise ApiError(404, f"Group '{group_id}' does not exist")
    apps = [app for app_id, app in scheduler.apps.items() if dirname(app_id) == group_id]
    groups = [one for one in sorted(ids - {"/"}) if dirname(one) == group_id]
    versions = [one["version"] for one in scheduler.apps.values()]
    view: Json = {"id": group_id, "dependencies": [], "version": max([timestamp(0), *versions])}
    if scheduler.has_roles and group_id != "/" and dirname(group_id) == "/":
        view["enforceRole"] = scheduler.enforces_role(group_id)
    members: Json = {
        "apps": [app_view(scheduler, app) for app in apps if "pod" not in app],
        "groups": [group_view(scheduler, one, embeds) for one in groups],
        "pods": [pod_view(scheduler, app) for app in apps if "pod" in app],
    }
    embedded = {name: members[name] for name in members if not embeds or f"group.{name}" in embeds}
    return view | scheduler.groups.get(group_id, {}) | embedded


def create_group(scheduler: AppScheduler, request: web.Message) -> web.Message:
    given = with_defaults(json_body(request), {"id": "", "dependencies": []})
    group_id = parse_id(given["id"])
    if "version" in given:
        raise invalid("/version", "not allowed in conjunction with other properties.")
    if given.get("apps") or given.get("groups"):
        raise invalid("/", "the stand-in creates only empty groups")
    if group_id in group_ids(scheduler):
        raise ApiError(409, f"Group {group_id} is already created. Use PUT to change this group.")
    if group_id in scheduler.apps:
        raise ApiError(409, f"An app with the path {group_id} already exists.")
    version = timestamp(time.time())
    kept = {name: given[name] for name in ("dependencies", "enforceRole") if name in given}
    scheduler.groups[group_id] = kept | {"version": version}
    return deployment_result({"id": node.new_id(), "version": version}, 201)


def queue_view(scheduler: AppScheduler) -> list[Json]:
    queue = []
    for app_id, wait in scheduler.queue.items():
        app = scheduler.apps[app_id]
        left = int(scheduler.backoffs.get(app_id, Backoff()).until - time.time())
        view = pod_view(scheduler, app) if "pod" in app else definition_view(scheduler, app)
        entry = {"pod" if "pod" in app else "app": view}
        progress = {
            "count": scheduler.queued_instances(app),
            "since": timestamp(wait.since),
            "delay": {"timeLeftSeconds": max(0, left), "overdue": left < 0},
            "processedOffersSummary": scheduler.statistics[app_id].summary(),
        }
        queue.append(entry | progress | scheduler.role_field(app_id))
    return queue


def deployment_views(scheduler: AppScheduler) -> list[Json]:
    views = []
    for app_id, deployment in scheduler.deployments.items():
        results = {"readinessCheckResults": scheduler.readiness.results(app_id)}
        actions = [one | results for one in deployment["currentActions"]]
        views.append(deployment | {"currentActions": actions})
    return views


def deployment_result(deployment: Json, status: int = 200) -> web.Message:
    result = {"version": deployment["version"], "deploymentId": deployment["id"]}
    return json_response(result, status)


def kill_tasks(
    scheduler: AppScheduler, tasks: list[Task], request: web.Message, *, single: bool = False
) -> web.Message:
    """The tasks are replaced, unless ?scale=true lowers the instance counts.

    With ?wipe=true they lose their volumes, even if they have ended.
    """
    if flag(request, "scale") and flag(request, "wipe"):
        raise ApiError(400, "You cannot use scale and wipe at the same time.")
    owners = [task["owner"] for task in tasks if not task["killed"] and flag(request, "scale")]
    for app_id in owners:
        scheduler.check_unlocked(app_id, flag(request, "force"))
    views = task_views(scheduler, tasks)
    response = json_response({"task": views[0]} if single else {"tasks": views})
    for task in tasks:
        if flag(request, "wipe"):
            scheduler.wipe(task)
        elif not flag(request, "scale"):
            scheduler.replace(task)
        elif task["id"] in scheduler.tasks:
            scheduler.kill(task)
    for app_id in set(owners):
        spec = scheduler.apps[app_id]["spec"]
        instances = max(0, spec["instances"] - owners.count(app_id))
        response = deployment_result(scheduler.put(spec | {"instances": instances}, force=True))
    return response


def kill_by_ids(scheduler: AppScheduler, request: web.Message) -> web.Message:
    """An id stands for its instance, whichever launch it names. Unknown ones are ignored."""
    ids = json_body(request).get("ids")
    if not isinstance(ids, list) or not all(isinstance(one, str) for one in ids):
        raise ApiError(400, "Invalid JSON")
    for task_id in ids:
        if not TASK_ID.fullmatch(task_id):
            raise ApiError(400, f"Invalid task id '{task_id}'.")
    instance_ids = {instance_id_in(one) for one in ids}
    tasks = [task for task in all_tasks(scheduler) if instance_of(task) in instance_ids]
    return kill_tasks(scheduler, tasks, request)


def create_app(scheduler: AppScheduler, request: web.Message) -> web.Message:
    spec = parse_app(json_body(request))
    if spec["id"] in scheduler.apps:
        raise ApiError(409, f"An app with id [{spec['id']}] already exists.")
    scheduler.put(spec, force=flag(request, "force"))
    return json_response(app_view(scheduler, scheduler.apps[spec["id"]]), 201)


def cancel_deployment(scheduler: AppScheduler, request: web.Message, wanted: str) -> web.Message:
    for app_id, deployment in scheduler.deployments.items():
        if deployment["id"] == wanted:
            if not flag(request, "force"):
                raise ApiError(501, "The stand-in does not roll back; use ?force=true")
            del scheduler.deployments[app_id]
            return web.Message(202)
    raise ApiError(404, f"DeploymentPlan {wanted} does not exist")


def route_app(scheduler: AppScheduler, request: web.Message, path: re.Match[str]) -> web.Message:
    app_id, resource, item = path.groups()
    app, force = plain_apps(scheduler).get(app_id), flag(request, "force")
    if (request.method, resource) == ("PUT", None):
        update = json_body(request)
        if "version" in update and update.keys() - {"id", "version"}:
            raise invalid("/", "The 'version' field may only be combined with the 'id' field.")
        spec = parse_app((app["spec"] if app else {}) | update | {"id": app_id})
        return deployment_result(scheduler.put(spec, force=force), 200 if app else 201)
    if app is None:
        raise ApiError(404, f"App '{app_id}' does not exist")
    tasks = scheduler.listed_tasks(app_id)
    match request.method, resource:
        case "GET", None:
            view = app_view(scheduler, app, "failures", *embeds_of(request.query()))
            return json_response({"app": view})
        case "DELETE", None:
            return deployment_result(scheduler.delete(app_id, force=force))
        case "POST", "restart":
            return deployment_result(scheduler.put(app["spec"], force=force, restart=True))
        case "GET", "versions" if item is None:
            return json_response({"versions": list(app["versions"])})
        case "GET", "versions":
            if item not in app["versions"]:
                raise ApiError(404, f"App '{app_id}' does not exist in version {item}")
            return json_response(definition_view(scheduler, app, item))
        case "GET", "tasks" if item is None:
            return json_response({"tasks": task_views(scheduler, tasks)})
        case "DELETE", "tasks" if item is None:
            host = request.query().get("host", ["*"])[0]
            return kill_tasks(scheduler, [t for t in tasks if host in ("*", t["host"])], request)
        case "DELETE", "tasks":
            chosen = [task for task in tasks if instance_of(task) == instance_id_in(item)]
            if not chosen:
                raise ApiError(404, f"Task '{item}' does not exist")
            return kill_tasks(scheduler, chosen, request, single=True)
    raise ApiError(404, "HTTP 404 Not Found")


class Marathon(Service[AppScheduler]):
    """As in Marathon's LeaderProxyFilter, a follower proxies every path, /ping included."""

    @property
    def version(self) -> str:
        return str(self.settings["components"]["marathon"])

    def make_scheduler(self, session: zookeeper.Session, info: Json) -> AppScheduler:
        identity = {"name": "marathon", "principal": PRINCIPAL}
        return AppScheduler(session, info | identity, self.version)

    def no_leader(self) -> web.Message:
        # LeaderProxyFilter changed the status in Marathon 1.7.
        status = 503 if self.version.startswith("1.6.") else 502
        return web.Message(status, "Could not determine the current leader")

    def handle(self, request: web.Message) -> web.Message:
        for _ in range(11):  # LeaderProxyFilter holds a request this long for a leader to appear
            if self.leader:
                break
            time.sleep(0.25)
        return super().handle(request)

    def route(self, scheduler: AppScheduler, request: web.Message, path: str) -> web.Message:
        if match := APP_PATH.fullmatch(path):
            return route_app(scheduler, request, match)
        if match := POD_PATH.fullmatch(path):
            return route_pod(scheduler, request, match)
        method = "GET" if request.method == "HEAD" else request.method
        match method, *path.strip("/").split("/"):
            case "GET", "":
                return web.Message(302, headers={"location": "ui/"})
            case "GET", "ui":
                return web.Message(200, PAGE, "text/html")
            case "GET", "ping":
                return web.Message(200, "pong")
            case "GET", "v2", "leader":
                return json_response({"leader": self.host_port})
            case "GET", "v2", "info":
                return json_response(self._info(scheduler))
            case "GET", "v2", "plugins":
                return json_response({"plugins": []})
            case "GET", "v2", "queue":
                return json_response({"queue": queue_view(scheduler)})
            case "GET", "v2", "groups", *parts:
                group_id, embeds = "/" + "/".join(filter(None, parts)), request.query().get("embed")
                return json_response(group_view(scheduler, group_id, embeds or []))
            case "POST", "v2", "groups":
                return create_group(scheduler, request)
            case "GET", "v2", "apps":
                return json_response({"apps": list_apps(scheduler, request.query())})
            case "POST", "v2", "apps":
                return create_app(scheduler, request)
            case "GET", "v2", "tasks":
                return json_response({"tasks": list_tasks(scheduler, request.query())})
            case "POST", "v2", "tasks", "delete":
                return kill_by_ids(scheduler, request)
            case "GET", "v2", "deployments":
                return json_response(deployment_views(scheduler))
            case "DELETE", "v2", "deployments", deployment_id:
                return cancel_deployment(scheduler, request, deployment_id)
        raise ApiError(404, "HTTP 404 Not Found")

    def _info(self, scheduler: AppScheduler) -> Json:
        hosts = ",".join(f"zk-{number}.zk:2181" for number in range(1, 6))
        return {
            "name": "marathon",
            "version": self.version,
            "elected": True,
            "leader": self.host_port,
            "frameworkId": scheduler.framework_id,
            "http_config": {"http_port": PORT, "https_port": 8443},
            "marathon_config": {
                "master": f"zk://{hosts}/mesos",
                "hostname": self.address,
                "ha": True,
                "framework_name": "marathon",
                "checkpoint": True,
                "failover_timeout": FAILOVER_SECONDS,
                "mesos_role": ROLE,
                "mesos_leader_ui_url": "/mesos",
            },
            "zookeeper_config": {"zk": f"zk://{hosts}/marathon"},
        }


def main() -> None:
    Marathon(PORT, mesos.MARATHON_ELECTION).run(driver_port=15101)
