"""Runs two nodes of Patroni with PostgreSQL, and checks their roles.

    patroni_pair.py STAGE-FILE URL PASSWORD PACKAGE PORT PORT PORT PORT

PACKAGE is the directory of Patroni's Python package.
"""
import base64
import os
import pathlib
import shutil
import sys
import tempfile

import stages
from patroni_node import Node, ask, user

url, password, package, *ports = sys.argv[2:]
home = pathlib.Path(tempfile.mkdtemp(prefix="patroni-", dir="/tmp"))
# Without use_proxies, Patroni 3.0 lists the members before its login, which etcd 3.5.30 refuses.
login = {"username": "root", "password": password, "use_proxies": True} if password else {}
access = {"hosts": url.split("//")[1]} | login
timing = {"ttl": 120, "loop_wait": 1, "retry_timeout": 50}


def etcd(path: str, body: dict) -> dict:
    if not password:
        return ask(f"{url}/v3/{path}", body)
    token = ask(f"{url}/v3/auth/authenticate", {"name": "root", "password": password})["token"]
    return ask(f"{url}/v3/{path}", body, Authorization=token)


def leader_lease() -> str:
    return etcd("kv/range", {"key": base64.b64encode(b"/service/pair/leader").decode()})["kvs"][0]["lease"]


def start() -> None:
    nodes.append(Node(home, access, timing, "first", *ports[:2]))
    stages.eventually("the first node is the primary", nodes[0].is_primary)
    nodes.append(Node(home, access, timing, "second", *ports[2:]))
    stages.eventually("the second node is a replica", lambda: nodes[1].has_role("replica"))


def follow() -> None:
    """Both nodes get a change through their watches, and the primary renews its lease."""
    mark = os.urandom(4).hex()
    stages.eventually("the change is stored", lambda: ask(f"{nodes[0].api}/config", {"mark": mark}, "PATCH"))
    for node in nodes:
        stages.eventually("a node gets the change", lambda: mark in (node.data / "patroni.dynamic.json").read_text())
    lease, times = leader_lease(), []

    def is_renewed() -> bool:
        times.append(int(etcd("lease/timetolive", {"ID": lease})["TTL"]))
        return len(times) > 12 and times[-1] > min(times) or len(times) > 25 and times[-1] >= 118
    stages.eventually("the primary renews its lease", is_renewed)
    assert nodes[0].is_primary() and "demot" not in nodes[0].log.read_text().lower()


def failover() -> None:
    follow()
    lease = leader_lease()
    nodes[0].kill()
    # This has the effect of an expiry, without its two minutes.
    etcd("lease/revoke", {"ID": lease})
    stages.eventually("the replica takes over", nodes[1].is_primary, 100)


nodes: list = []
try:
    # The user of PostgreSQL may be unable to read the project. Python prefers a package in its working directory.
    shutil.copytree(package, home / "patroni")
    if user:
        shutil.chown(home, user)
    stages.run(start=start, cutover=follow, standby=lambda: None, failover=failover)
except Exception:
    for node in nodes:
        print(node.log.read_text()[-3000:].replace("Traceback", "Trace"))
    raise
finally:
    for node in nodes:
        node.kill()
    shutil.rmtree(home, ignore_errors=True)
