"""Services of which the lab needs no more than that they answer: one process for each."""

import json
import re

from . import node, web

CAPABILITIES = "application/vnd.dcos.capabilities+json;charset=utf-8;version=v1"


def _json(value):
    return lambda _: web.json_answer(value)


def _pong(_):
    return web.Message(200, "pong")


def _accepts(header):
    """Cosmos's DispatchingMediaTypedEncoder: no wildcards, and both parameters must be there."""
    kind, *parameters = CAPABILITIES.split(";")
    for entry in header.lower().replace(" ", "").replace('"', "").split(","):
        name, *given = entry.split(";")
        quality = [word for word in given if word.startswith("q=")]
        refused = any(re.fullmatch(r"q=0(\.0*)?", word) for word in quality)
        if name == kind and set(given) - set(quality) == set(parameters) and not refused:
            return True
    return False


def _capabilities(request):
    accept = request.headers.get("accept", "")
    if not _accepts(accept):
        return web.json_answer({"type": "not_valid", "message": (
            f"Item 'header 'Accept'' deemed invalid by rule: 'Media type was [{accept}] but "
            f"should be one of [{CAPABILITIES}]'")}, 400)
    names = "PACKAGE_MANAGEMENT", "SUPPORT_CLUSTER_REPORT", "METRONOME", "LOGGING", "LOGGING_V2"
    return web.Message(200, json.dumps({"capabilities": [{"name": name} for name in names]}),
                       CAPABILITIES)


SERVICES = {
    "cosmos": (7070, "127.0.0.1", {"/capabilities": _capabilities}),
    "history": (15055, "127.0.0.1", {"/ping": _pong}),
    "metrics": (61091, "", {"/ping": _json({"ok": True})}),
}


def main(name):
    port, address, table = SERVICES[name]
    node.log(f"{name} answers on port {port}")
    web.serve_forever(web.by_path(table), port, address)
