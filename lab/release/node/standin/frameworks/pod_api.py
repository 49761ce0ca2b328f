"""/v2/pods, in the shapes of Marathon's PodsResource and PodStatusConversion."""

import re
import time

from .. import web
from .apps import App, AppScheduler
from .driver import Json
from .offers import SCALARS
from .pods import parse_pod
from .scheduler import KILLING, RUNNING, STAGING, STARTING, UNREACHABLE, Task
from .service import ApiError, flag, invalid, json_body, json_response, timestamp
from .task_ids import instance_of

POD_PATH = re.compile(r"/v2/pods/*([^:]*?)/?(?:::(status|instances|versions)(?:/([^/]+))?)?")
INSTANCE_ID = re.compile(r".+\.(instance|marathon)-[^.]+")


def pod_view(scheduler: AppScheduler, app: App) -> Json:
    return app["pod"] | {"version": app["version"]} | scheduler.role_field(app["spec"]["id"])


def _since(task: Task) -> str:
    return timestamp(task.get("since", task["staged_at"]))


def _container_status(scheduler: AppScheduler, container: Json, task: Task) -> Json:
    since = timestamp(task["started_at"] or task["staged_at"])
    times = {"lastUpdated": since, "lastChanged": since}
    status: Json = {
        "name": container["name"],
        "status": task["state"],
        "statusSince": since,
    } | times
    status |= {"conditions": [], "endpoints": []}
    check, is_healthy = container.get("healthCheck", {}), task.get("healthy")
    if check and task["state"] not in (STAGING, STARTING):
        reason = f"health-{'unreported' if is_healthy is None else 'reported'}-by-mesos"
        value = "true" if is_healthy else "false"
        status["conditions"] = [{"name": "healthy", "value": value, "reason": reason} | times]
    if task["id"] in scheduler.tasks:
        status |= {"containerId": task["id"], "resources": container["resources"]}
        checked = (check.get("http") or check.get("tcp") or {}).get("endpoint")
        for endpoint, port in zip(container.get("endpoints", []), task["ports"], strict=False):
            is_known = endpoint["name"] == checked and is_healthy is not None
            health = {"healthy": is_healthy} if is_known else {}
            status["endpoints"] += [{"name": endpoint["name"], "allocatedHostPort": port} | health]
    return status


def _instance_state(scheduler: AppScheduler, container: Json, task: Task) -> Json:
    if task["id"] not in scheduler.tasks:
        return {"status": "PENDING"}
    if task["state"] == UNREACHABLE:
        return {"status": "DEGRADED", "message": "pod instance has become unreachable"}
    if task["state"] == RUNNING and "healthCheck" in container and not task.get("healthy"):
        return {"status": "DEGRADED", "message": "at least one container is not healthy"}
    return {"status": {RUNNING: "STABLE", KILLING: "TERMINAL"}.get(task["state"], "STAGING")}


def _instance_status(scheduler: AppScheduler, app: App, task: Task) -> Json:
    (container,) = app["pod"]["containers"]
    status = {
        "id": instance_of(task),
        "agentHostname": task["host"],
        "agentId": task["agent_id"],
        "resources": {name: app["spec"][name] for name in SCALARS},
        "networks": [{"addresses": [task["host"]]}],
        "containers": [_container_status(scheduler, container, task)],
        "conditions": [],
        "localVolumes": [],
        "specReference": f"/v2/pods{task['owner']}::versions/{task['version']}",
    }
    times = dict.fromkeys(("statusSince", "lastUpdated", "lastChanged"), _since(task))
    role = scheduler.role_field(task["owner"])
    return status | times | _instance_state(scheduler, container, task) | role


def pod_status(scheduler: AppScheduler, app: App) -> Json:
    tasks, now = scheduler.listed_tasks(app["spec"]["id"]), timestamp(time.time())
    instances = [_instance_status(scheduler, app, task) for task in tasks]
    stable = sum(one["status"] == "STABLE" for one in instances)
    since = max(map(_since, tasks), default=now)
    return {
        "id": app["spec"]["id"],
        "spec": pod_view(scheduler, app),
        "status": "STABLE" if stable >= app["spec"]["instances"] else "DEGRADED",
        "statusSince": since,
        "instances": instances,
        "terminationHistory": [],
        "lastUpdated": now,
        "lastChanged": since,
    }


def _create(scheduler: AppScheduler, request: web.Message) -> web.Message:
    pod, spec = parse_pod(json_body(request))
    if spec["id"] in scheduler.apps:
        raise ApiError(409, f"A pod with id [{spec['id']}] already exists.")
    deployment = scheduler.put(spec, force=flag(request, "force"), pod=pod)
    response = json_response(pod_view(scheduler, scheduler.apps[spec["id"]]), 201)
    response.headers["marathon-deployment-id"] = deployment["id"]
    return response


def _kill_instance(scheduler: AppScheduler, app: App, instance_id: str, wipe: bool) -> web.Message:
    if not INSTANCE_ID.fullmatch(instance_id):
        raise invalid("/", "must fully match regular expression")
    tasks = scheduler.listed_tasks(app["spec"]["id"])
    task = next((one for one in tasks if instance_of(one) == instance_id), None)
    if task is None:
        raise ApiError(404, f"Task '{instance_id}' does not exist")
    state = {"condition": task["state"].removeprefix("TASK_").title(), "since": _since(task)}
    instance = {
        # Before 1.8, the response is the instance as Marathon stores it.
        "instanceId": instance_id if scheduler.relaunches else {"idString": instance_id},
        "state": state | ({"goal": "Running"} if scheduler.relaunches else {}),
        "agentInfo": {"host": task["host"], "agentId": task["agent_id"], "attributes": []},
        "runSpecVersion": task["version"],
        "unreachableStrategy": app["spec"]["unreachableStrategy"],
    }
    (scheduler.wipe if wipe else scheduler.replace)(task)
    return json_response(instance)


def route_pod(scheduler: AppScheduler, request: web.Message, path: re.Match[str]) -> web.Message:
    name, resource, item = path.groups()
    pods = {pod_id: app for pod_id, app in scheduler.apps.items() if "pod" in app}
    if name and f"/{name}" not in pods:
        raise ApiError(404, f"Pod '/{name}' does not exist")
    match request.method, pods.get(f"/{name}"), resource:
        case "GET" | "HEAD", None, None:
            return json_response([pod_view(scheduler, one) for one in pods.values()])
        case "GET", None, "status":
            return json_response([pod_status(scheduler, one) for one in pods.values()])
        case "POST", None, None:
            return _create(scheduler, request)
        case "GET", app, None if app:
            return json_response(pod_view(scheduler, app))
        case "GET", app, "status" if app:
            return json_response(pod_status(scheduler, app))
        case "GET", app, "versions" if app and item:
            if item != app["version"]:
                raise ApiError(404, f"Pod '/{name}' does not exist")
            return json_response(pod_view(scheduler, app))
        case "DELETE", app, None if app:
            deployment = scheduler.delete(f"/{name}", force=flag(request, "force"))
            return web.Message(202, headers={"marathon-deployment-id": deployment["id"]})
        case "DELETE", app, "instances" if app and item:
            return _kill_instance(scheduler, app, item, flag(request, "wipe"))
    raise ApiError(501, "The stand-in does not support this request for pods")
