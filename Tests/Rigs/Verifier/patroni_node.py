"""One node of Patroni with its PostgreSQL; its home has a copy of Patroni's package."""
import glob
import json
import os
import pathlib
import signal
import subprocess
import sys
import urllib.request

import psutil

import stages

# PostgreSQL does not run as root.
user = "postgres" if os.getuid() == 0 else None
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(address: str, body=None, method=None, **headers) -> dict:
    data = None if body is None else json.dumps(body).encode()
    return json.load(opener.open(urllib.request.Request(address, data, headers, method=method), timeout=60))


class Node:
    def __init__(self, home: pathlib.Path, access: dict, timing: dict, name: str, api: str, port: str) -> None:
        self.api, self.data, self.log = f"http://127.0.0.1:{api}", home / name, home / f"{name}.log"
        settings = {
            "scope": "pair", "name": name, "etcd3": access,
            "restapi": dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:{api}"), "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": timing, "initdb": ["no-sync"]},
            "postgresql": dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:{port}") | {
                "data_dir": str(self.data), "bin_dir": max(glob.glob("/usr/lib/postgresql/*/bin")),
                "pgpass": f"{self.data}.pgpass", "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "pg_hba": ["host all,replication all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copier"}},
                "parameters": {"fsync": "off", "shared_buffers": "1MB", "unix_socket_directories": str(home),
                               "dynamic_shared_memory_type": "mmap"}}}
        (home / f"{name}.yml").write_text(json.dumps(settings))
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(
            [sys.executable, "-m", "patroni", self.log.with_suffix(".yml").name], cwd=self.log.parent, user=user,
            stdout=self.log.open("a"), stderr=subprocess.STDOUT)

    def restart(self) -> None:
        """PostgreSQL keeps running."""
        self.process.kill()
        self.process.wait()
        self.start()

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
