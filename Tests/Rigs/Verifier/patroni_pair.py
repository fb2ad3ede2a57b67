"""Runs two nodes of Patroni with PostgreSQL, and checks their roles.

    patroni_pair.py STAGE-FILE URL PASSWORD PACKAGE PORT PORT PORT PORT

PACKAGE is the directory of Patroni's Python package.
"""
import base64
import glob
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request

import psutil

import stages

url, password, package, *ports = sys.argv[2:]
home = pathlib.Path(tempfile.mkdtemp(prefix="patroni-", dir="/tmp"))
# PostgreSQL does not run as root.
user = "postgres" if os.getuid() == 0 else None
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(address: str, body=None, method=None, **headers) -> dict:
    data = None if body is None else json.dumps(body).encode()
    return json.load(opener.open(urllib.request.Request(address, data, headers, method=method), timeout=60))


def etcd(path: str, body: dict) -> dict:
    if not password:
        return ask(f"{url}/v3/{path}", body)
    token = ask(f"{url}/v3/auth/authenticate", {"name": "root", "password": password})["token"]
    return ask(f"{url}/v3/{path}", body, Authorization=token)


def leader_lease() -> str:
    return etcd("kv/range", {"key": base64.b64encode(b"/service/pair/leader").decode()})["kvs"][0]["lease"]


class Node:
    def __init__(self, name: str, api: str, port: str) -> None:
        self.api, self.data, self.log = f"http://127.0.0.1:{api}", home / name, home / f"{name}.log"
        # Without use_proxies, Patroni 3.0 lists the members before its login, which etcd 3.5.30 refuses.
        login = {"username": "root", "password": password, "use_proxies": True} if password else {}
        settings = {
            "scope": "pair", "name": name, "etcd3": {"hosts": url.split("//")[1]} | login,
            "restapi": dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:{api}"), "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"ttl": 120, "loop_wait": 1, "retry_timeout": 50}, "initdb": ["no-sync"]},
            "postgresql": dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:{port}") | {
                "data_dir": str(self.data), "bin_dir": max(glob.glob("/usr/lib/postgresql/*/bin")),
                "pgpass": f"{self.data}.pgpass", "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "pg_hba": ["host all,replication all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copier"}},
                "parameters": {"fsync": "off", "shared_buffers": "1MB", "unix_socket_directories": str(home),
                               "dynamic_shared_memory_type": "mmap"}}}
        (home / f"{name}.yml").write_text(json.dumps(settings))
        self.process = subprocess.Popen(
            [sys.executable, "-m", "patroni", f"{name}.yml"], cwd=home, user=user, stdout=self.log.open("w"),
            stderr=subprocess.STDOUT)

    def has_role(self, *roles: str) -> bool:
        status = ask(f"{self.api}/patroni")
        return status["state"] == "running" and status["role"] in roles and not status.get("cluster_unlocked")

    def is_primary(self) -> bool:
        return self.has_role("master", "primary")

    def kill(self) -> None:
        """Ends Patroni without a word to etcd, and then its PostgreSQL."""
        self.process.kill()
        self.process.wait()
        for process in psutil.process_iter(["cmdline"]):
            if str(self.data) in process.info["cmdline"][1:3]:
                process.send_signal(signal.SIGQUIT)
                stages.eventually("PostgreSQL ends", lambda: not (self.data / "postmaster.pid").exists())


def start() -> None:
    nodes.append(Node("first", *ports[:2]))
    stages.eventually("the first node is the primary", nodes[0].is_primary)
    nodes.append(Node("second", *ports[2:]))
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
