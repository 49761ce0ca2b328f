"""Writes a recursive listing of etcd's v2 keys back: FILE URL. Runs on DC/OS's Python 3.6."""

import json
import sys
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def put(node: Any, url: str) -> int:
    """Returns the number of keys written. A key with a TTL is a lease that its owner renews."""
    if "expiration" in node:
        return 0
    count = sum(put(child, url) for child in node.get("nodes", []))
    if count or "key" not in node:
        return count
    form = {"dir": "true"} if node.get("dir") else {"value": node.get("value", "")}
    request = urllib.request.Request(
        url + urllib.parse.quote(node["key"]), urllib.parse.urlencode(form).encode(), method="PUT"
    )
    try:
        OPENER.open(request, timeout=60).close()
    except urllib.error.HTTPError as error:
        # The directory exists already.
        if error.code != 403 or "dir" not in form:
            raise
    return 1


with open(sys.argv[1], encoding="utf-8") as listing:
    print("v2 keys written:", put(json.load(listing)["node"], sys.argv[2] + "/v2/keys"))
