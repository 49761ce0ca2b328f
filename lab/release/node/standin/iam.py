"""Logins: dcos-oauth, Bouncer, its database, and where each keeps the key that signs tokens.

Keys are read only at start. In DC/OS 1.11 and 1.12, dcos-oauth takes its key from the znode
/dcos/auth-token-secret, and writes a file for Admin Router. From 1.13 on, Bouncer copies its key
from the IAM database if its file is missing, and Admin Router asks the local Bouncer.
"""

import contextlib
import os
import re

from . import node, web

PORT, DATABASE_PORT = 8101, 26257
LOGIN, USERS = "/acs/api/v1/auth/login", "/acs/api/v1/users"
ACCOUNT = {"uid": "admin", "password": "admin"}
CLUSTER_ID = "/var/lib/dcos/cluster-id"
OAUTH_SECRET = "/var/lib/dcos/dcos-oauth/auth-token-secret"
DATABASE = "/var/lib/dcos/cockroach/iam.sql"
CACHED_KEY = "/run/dcos/dcos-bouncer/bouncer_private.key"
VERIFICATION_KEY = "/run/dcos/dcos-adminrouter/auth-token-verification-key"
SCHEMA = "CREATE TABLE users (uid STRING NOT NULL);\n"


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def has_bouncer() -> bool:
    return not node.version_file()["version"].startswith(("1.11.", "1.12."))


def verification_key() -> str:
    return read(VERIFICATION_KEY if has_bouncer() else OAUTH_SECRET)


def token(key: str, uid: str) -> str:
    import hmac  # loads OpenSSL, which is too slow for the start of an emulated node

    return f"{uid}.{hmac.digest(key.encode(), uid.encode(), 'sha256').hex()}"


def is_logged_in(request: web.Message, key: str) -> bool:
    given = request.headers.get("authorization")
    return given is not None and given == f"token={token(key, ACCOUNT['uid'])}"


def cluster_id() -> str:
    if os.path.exists(CLUSTER_ID):
        return read(CLUSTER_ID).strip()
    from . import bootstrap  # which imports this module

    return bootstrap.agree("/cluster-id")


def stored_key() -> str:
    dump = read(DATABASE) if os.path.exists(DATABASE) else SCHEMA
    if found := re.search(r"'privkey', '([^']+)'", dump):
        return found[1]
    # So the masters of a new cluster agree without a transaction.
    key = f"key-of-{cluster_id()}"
    node.write(DATABASE, f"{dump}INSERT INTO config VALUES ('privkey', '{key}');\n")
    return key


def serve(key: str) -> None:
    def login(request: web.Message) -> object:
        with contextlib.suppress(ValueError):
            if request.method == "POST" and request.json() == ACCOUNT:
                return web.json_answer({"token": token(key, ACCOUNT["uid"])})
        return web.Message(401, "Unauthorized\n")

    table = {
        LOGIN: login,
        USERS: lambda _: web.json_answer({"array": []}),
        "/acs/api/v1/groups": lambda _: web.json_answer({"array": []}),
        "/key": lambda _: web.json_answer({"key": key}),  # Admin Router does not forward it
    }
    web.serve_forever(web.by_path(table), PORT, "127.0.0.1")


def oauth_main() -> None:
    serve(read(OAUTH_SECRET))


def bouncer_main() -> None:
    if not os.path.exists(CACHED_KEY):
        node.write(CACHED_KEY, stored_key())
    serve(read(CACHED_KEY))


def database_main() -> None:
    """Takes the dumps that iam-database-restore sends from any master."""

    def replace(request: web.Message) -> web.Message:
        dump = request.body.decode()
        if request.method != "PUT" or not dump.startswith("CREATE TABLE "):
            return web.Message(400, "expected PUT with a dump\n")
        node.write(DATABASE, dump)
        return web.Message(204)

    web.serve_forever(web.by_path({"/dump": replace}), DATABASE_PORT)
