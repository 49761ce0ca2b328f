"""The process around a scheduler: leader election, and a REST API that followers proxy."""

import abc
import contextlib
import os
import signal
import threading
import time
from typing import Any, Generic, NoReturn, TypeVar

from .. import node, web, zookeeper
from .driver import Json
from .offers import SCALARS
from .scheduler import Scheduler

SchedulerT = TypeVar("SchedulerT", bound=Scheduler)


class ApiError(Exception):
    """Ends a request with an error response. Raise it before any state has changed."""

    def __init__(self, status: int, message: str, **fields: object) -> None:
        super().__init__(message)
        self.status = status
        self.body = {"message": message} | fields


def invalid(path: str, error: str) -> ApiError:
    return ApiError(422, "Object is not valid", details=[{"path": path, "errors": [error]}])


def json_response(value: object, status: int = 200) -> web.Message:
    response: web.Message = web.json_answer(value, status)
    return response


def json_body(request: web.Message) -> Json:
    with contextlib.suppress(ValueError):
        if isinstance(body := request.json(), dict):
            return body
    raise ApiError(400, "Invalid JSON")


def flag(request: web.Message, name: str) -> bool:
    return bool(request.query().get(name, [""])[0].lower() == "true")


def timestamp(seconds: float) -> str:
    """Marathon's format: 2018-05-28T21:21:05.064Z."""
    whole = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(seconds))
    return f"{whole}.{int(seconds * 1000) % 1000:03}Z"


def with_defaults(given: Json, defaults: Json) -> Json:
    """Fills in defaults, at any depth, and refuses a value of another type than its default.

    A stored definition that the scheduler cannot read would crash every leader in turn.
    """
    merged = defaults | {key: value for key, value in given.items() if value is not None}
    for key, default in defaults.items():
        value: Any = merged[key]
        if type(default) in (int, float):
            if type(value) not in (int, type(default)) or not 0 <= value < 2**31:
                raise invalid(f"/{key}", f"must be a non-negative {type(default).__name__}")
        elif default is not None and type(value) is not type(default):
            raise invalid(f"/{key}", f"must be a {type(default).__name__}")
        elif isinstance(default, dict):
            merged[key] = with_defaults(value, default)
    return merged


def validate_run(run: Json) -> None:
    """Checks the fields that go into a TaskInfo."""
    cmd, args = run["cmd"], run["args"]
    if bool(cmd) == bool(args) or not isinstance(args or [], list):
        raise invalid("/", "must contain either 'cmd' or 'args'")
    texts = [*(args or [cmd]), *run["env"].values(), *run.get("labels", {}).values()]
    if not all(isinstance(text, str) for text in texts):
        raise invalid("/", "cmd, args, env and labels must hold strings")
    if not any(run[name] for name in SCALARS):
        raise invalid("/", "must request some resources")


def _crash(reason: str) -> NoReturn:
    """As RichCuratorFramework's ConnectionLostListener. Its znode stays until the session ends."""
    node.log(f"ZooKeeper connection lost, exiting: {reason}")
    os._exit(101)


class Service(abc.ABC, Generic[SchedulerT]):
    """It exits if its ZooKeeper connection breaks, so a leader never becomes a follower."""

    def __init__(self, port: int, election: tuple[str, str]) -> None:
        self.settings: Json = node.settings()
        self.address: str = node.detect_ip()
        self.port = port
        self._session = zookeeper.Session(self.settings["masters"], broken=_crash)
        self._scheduler: SchedulerT | None = None
        self._leader_changed = threading.Event()
        self._election = zookeeper.Election(
            self._session,
            *election,
            self.host_port.encode(),
            self._leader_changed.set,
            mark=f"_c_{node.new_id()}-",  # Curator's LeaderLatch creates a protected znode
        )

    @abc.abstractmethod
    def make_scheduler(self, session: zookeeper.Session, info: Json) -> SchedulerT:
        """Called on election. `info` is the part of FrameworkInfo that names this instance."""

    @abc.abstractmethod
    def route(self, scheduler: SchedulerT, request: web.Message, path: str) -> web.Message:
        """The leader's response."""

    @abc.abstractmethod
    def no_leader(self) -> web.Message:
        """The response while there is no leader to proxy to."""

    @property
    def host_port(self) -> str:
        return f"{self.address}:{self.port}"

    @property
    def leader(self) -> str | None:
        """host:port of the instance that can serve requests."""
        leader: str = (self._election.leader or b"").decode()
        still_loading = leader == self.host_port and self._scheduler is None
        return leader if leader and not still_loading else None

    def handle(self, request: web.Message) -> web.Message:
        scheduler = self._scheduler
        if scheduler is None:
            return self._proxy(request)
        try:
            with scheduler.transaction():
                return self.route(scheduler, request, web.unquoted(request.path.partition("?")[0]))
        except ApiError as error:
            return json_response(error.body, error.status)

    def _proxy(self, request: web.Message) -> web.Message:
        leader = self.leader
        if leader is None or "via" in request.headers:
            return self.no_leader()
        request.headers["via"] = f"1.1 {self.host_port}"
        response: web.Message = web.forward(request, leader.partition(":")[0], self.port)
        return response

    def run(self, driver_port: int) -> NoReturn:
        signal.signal(signal.SIGTERM, self._abdicate)
        web.serve(self.handle, self.port)
        while not self._election.elected:
            self._leader_changed.wait()
            self._leader_changed.clear()
        info = {"hostname": self.address, "webui_url": f"http://{self.host_port}"}
        self._scheduler = scheduler = self.make_scheduler(self._session, info)
        web.serve(web.by_path({}), driver_port, self.address)  # libprocess listens here in DC/OS
        node.log(f"Elected leader: {self.host_port}")
        scheduler.run()

    def _abdicate(self, *_: object) -> NoReturn:
        """Lets the next instance take over now, not when the session expires."""
        with contextlib.suppress(OSError):
            self._session.close()
        os._exit(0)
