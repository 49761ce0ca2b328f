"""dcos-metronome: the part of Metronome's REST API that the `dcos` CLI and dcosforge use."""

import time

from .. import cron, node, web, zookeeper
from .driver import Json
from .jobs import Job, JobScheduler, Run, parse_job, parse_schedule
from .service import ApiError, Service, flag, json_body, json_response, timestamp

PORT = 9000
ELECTION = "/metronome/leader-curator", "latch-"
EMBEDS = ("activeRuns", "history", "historySummary", "schedules")
# By DC/OS branch, from packages/metronome/buildinfo.json of one of its releases.
VERSIONS = {
    "1.11": "0.6.33",
    "1.12": "0.6.33",
    "1.13": "0.6.33",
    "2.0": "0.6.48",
    "2.1": "0.6.44",
    "2.2": "0.6.68",
}
UNKNOWN_ROUTE = "Unknown route."


def date(seconds: float | None) -> str | None:
    """Metronome's format: 2017-03-31T21:05:30.613+0000."""
    return timestamp(seconds).replace("Z", "+0000") if seconds else None


def run_view(run: Run) -> Json:
    """JobRunExecutorActor stores the status STARTING, but does not report it."""
    tasks = run.get("tasks", {})
    return {
        "id": run["id"],
        "jobId": run["job_id"],
        "status": "ACTIVE" if tasks else "INITIAL",
        "createdAt": date(run["created_at"]),
        "completedAt": None,
        "tasks": [
            {"id": task_id, "startedAt": date(task["started_at"]), "status": task["state"]}
            for task_id, task in tasks.items()
        ],
    }


def schedule_view(schedule: Json) -> Json:
    return schedule | {"nextRunAt": date(cron.following(schedule["cron"], time.time()))}


def job_view(scheduler: JobScheduler, job: Job, request: web.Message, *, alone: bool) -> Json:
    successes, failures = (
        [
            {
                "id": r["id"],
                "createdAt": date(r["created_at"]),
                "finishedAt": date(r["finished_at"]),
            }
            for r in history["runs"]
        ]
        for history in (job["success"], job["failure"])
    )
    summary = {
        "successCount": job["success"]["count"],
        "failureCount": job["failure"]["count"],
        "lastSuccessAt": successes[0]["finishedAt"] if successes else None,
        "lastFailureAt": failures[0]["finishedAt"] if failures else None,
    }
    embeds = {
        "activeRuns": [run_view(run) for run in scheduler.runs_of(job["spec"]["id"])],
        "schedules": [schedule_view(schedule) for schedule in job["schedules"].values()],
        "historySummary": summary,
        "history": summary | {"successfulFinishedRuns": successes, "failedFinishedRuns": failures},
    }
    # JobInfoServiceImpl leaves an empty activeRuns out of the listing, but not out of one job.
    wanted = request.query().get("embed", [])
    return job["spec"] | {name: embeds[name] for name in wanted if embeds[name] or alone}


def route_job(
    scheduler: JobScheduler, job: Job, request: web.Message, parts: list[str]
) -> web.Message:
    job_id = job["spec"]["id"]
    runs = {run["id"]: run for run in scheduler.runs_of(job_id)}
    match request.method, *parts:
        case ["GET"]:
            return json_response(job_view(scheduler, job, request, alone=True))
        case ["PUT"]:
            job["spec"] = parse_job(json_body(request) | {"id": job_id})
            return json_response(job["spec"])
        case ["DELETE"]:
            if runs and not flag(request, "stopCurrentJobRuns"):
                message = "There are active job runs. Override with stopCurrentJobRuns=true"
                raise ApiError(409, message)
            for run in runs.values():
                scheduler.stop(run)
            del scheduler.jobs[job_id]
            return web.Message(200)
        case "GET", "runs":
            return json_response([run_view(run) for run in runs.values()])
        case "POST", "runs":
            return json_response(run_view(scheduler.start(job_id)), 201)
        case _, "runs", run_id, *_ if run_id not in runs:
            raise ApiError(404, "Job Run not found")
        case "GET", "runs", run_id:
            return json_response(run_view(runs[run_id]))
        case "POST", "runs", run_id, "actions", "stop":
            scheduler.stop(runs[run_id])
            return web.Message(200)
        case _, "schedules", *rest:
            return route_schedules(job["schedules"], request, rest)
    raise ApiError(404, UNKNOWN_ROUTE)


def route_schedules(
    schedules: dict[str, Json], request: web.Message, parts: list[str]
) -> web.Message:
    match request.method, *parts:
        case ["GET"]:
            return json_response([schedule_view(schedule) for schedule in schedules.values()])
        case ["POST"]:
            schedule = parse_schedule(json_body(request))
            if schedule["id"] in schedules:
                raise ApiError(409, "A schedule with this id already exists")
            schedules[schedule["id"]] = schedule
            return json_response(schedule_view(schedule), 201)
        case _, schedule_id if schedule_id not in schedules:
            raise ApiError(404, "Schedule not found")
        case "GET", schedule_id:
            return json_response(schedule_view(schedules[schedule_id]))
        case "PUT", schedule_id:
            schedules[schedule_id] = parse_schedule(json_body(request) | {"id": schedule_id})
            return json_response(schedule_view(schedules[schedule_id]))
        case "DELETE", schedule_id:
            del schedules[schedule_id]
            return web.Message(200)
    raise ApiError(404, UNKNOWN_ROUTE)


class Metronome(Service[JobScheduler]):
    @property
    def version(self) -> str:
        return VERSIONS[".".join(node.version_file()["version"].split(".")[:2])]

    def make_scheduler(self, session: zookeeper.Session, info: Json) -> JobScheduler:
        return JobScheduler(session, info | {"name": "metronome"})

    def no_leader(self) -> web.Message:
        return web.Message(503, "No consistent leadership")

    def handle(self, request: web.Message) -> web.Message:
        # Metronome's LeaderProxyFilter, unlike Marathon's, does not proxy /ping.
        if request.path.partition("?")[0] == "/ping":
            return web.Message(200, "pong")
        return super().handle(request)

    def route(self, scheduler: JobScheduler, request: web.Message, path: str) -> web.Message:
        if not set(request.query().get("embed", [])) <= set(EMBEDS):
            raise ApiError(400, f"Unknown embed options. Valid options are: {', '.join(EMBEDS)}")
        method = "GET" if request.method == "HEAD" else request.method
        match method, *path.strip("/").split("/"):
            case "GET", "info":
                marathon = self.settings["components"]["marathon"]
                return json_response({"version": self.version, "libVersion": marathon})
            case "GET", "leader" if self.version == "0.6.68":  # added in June 2020
                return json_response({"leader": self.host_port})
            case "GET", "v1", "jobs":
                jobs = scheduler.jobs.values()
                return json_response([job_view(scheduler, j, request, alone=False) for j in jobs])
            case "POST", "v1", "jobs":
                spec = parse_job(json_body(request))
                if spec["id"] in scheduler.jobs:
                    raise ApiError(409, "Job with this id already exists")
                scheduler.add(spec)
                return json_response(spec, 201)
            case _, "v1", "jobs", job_id, *parts:
                if job_id not in scheduler.jobs:
                    raise ApiError(404, "Job not found")
                return route_job(scheduler, scheduler.jobs[job_id], request, parts)
        raise ApiError(404, UNKNOWN_ROUTE)


def main() -> None:
    Metronome(PORT, ELECTION).run(driver_port=15201)
