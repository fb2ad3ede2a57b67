"""A controller, stock etcd processes and a stopwatch, in namespaces of their own."""
import argparse
import contextlib
import functools
import itertools
import json
import operator
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence

from common import cpu_seconds, mebibytes
from etcd import Etcd
from lab import GROUP, Lab, SetUpFailed
from records import dig
from system import Service, etcd_versions, processes, within

LIMIT = 300
API = "https://127.0.0.1:7420"


class Stage:
    """What several rows need is a cached property, so that any choice of rows can run."""

    def __init__(self, options: argparse.Namespace, directory: str, keys: int) -> None:
        self.options, self.directory, self.keys = options, directory, keys
        self.version, self.numbers, self.is_disturbed = etcd_versions()[0], itertools.count(1), True
        self.lab = Lab(directory, lambda _: None, in_memory=False)
        self.lab.start("local")
        self.controller = self.lab.controllers[0].process.pid
        self.environment = self.lab.environment | {"KUBECONFIG": self.lab.environment["LODESTONE_KUBECONFIG"]}
        self.output = pathlib.Path(f"{directory}/output")
        # The peak memory of a row that does other work after its measurement.
        self.kept_peak: float | None = None
        # Members that run until the namespace ends.
        self.running = contextlib.ExitStack()
        self.api, self.clusters = API, API + Lab.path("ec", "")

    def fill(self, text: str) -> str:
        """Replaces each {NAME} with that attribute of the stage."""
        return re.sub(r"\{([a-z_.]+)\}", lambda match: str(operator.attrgetter(match[1])(self)), text)

    def words(self, line: str) -> list[str]:
        program, *rest = shlex.split(self.fill(line))
        return [*self.program(program), *rest]

    def program(self, name: str) -> list[str]:
        match name:
            case "lodestone":
                return [os.environ["LODESTONE"]]
            case "kubectl":
                return [self.options.kubectl]
            case "curl":
                return ["curl", "--fail", "-sS", "--cacert", f"{self.lab.data}/api/ca.crt", "-H", f"@{self.header}"]
            case "etcdutl" if os.path.exists(f"{self.options.etcd}/etcdutl"):
                return [f"{self.options.etcd}/etcdutl"]
            case "etcdctl" | "etcdutl":
                return [f"{self.options.etcd}/etcdctl", f"--command-timeout={LIMIT}s", "--dial-timeout=60s"]
        return [name]

    @functools.cached_property
    def header(self) -> str:
        token = pathlib.Path(f"{self.lab.data}/api/admin.token").read_text().strip()
        return self.write(f"Authorization: Bearer {token}")

    @property
    def new_path(self) -> str:
        return f"{self.directory}/file{next(self.numbers)}"

    def write(self, text: str) -> str:
        pathlib.Path(path := self.new_path).write_text(text)
        return path

    def manifest(self, *records: tuple[str, str, dict]) -> str:
        """Writes records, each with its kind, name and spec."""
        return self.write("\n---\n".join(
            json.dumps({"apiVersion": GROUP, "kind": kind, "metadata": {"name": name}, "spec": spec})
            for kind, name, spec in records))

    def time(self, line: str | Sequence[str]) -> float:
        """Runs a command, which must succeed, and leaves its result in `output`."""
        words = self.words(line) if isinstance(line, str) else line
        with self.output.open("wb") as output:
            began = time.monotonic()
            # With a limit of its own, the wait would poll.
            done = subprocess.run(["timeout", str(LIMIT), *words], stdin=subprocess.DEVNULL, stdout=output,
                                  stderr=subprocess.PIPE, env=self.environment, cwd=self.directory)
            seconds = time.monotonic() - began
        if done.returncode:
            said = (done.stderr or self.output.read_bytes()).decode(errors="replace")
            raise SetUpFailed(f"{shlex.join(words)[-200:]} has ended with {done.returncode}: {said[-400:]}")
        return seconds

    def read(self, line: str) -> str:
        self.time(line)
        return self.output.read_text(errors="replace")

    def once(self, line: str) -> float:
        """Times a command that cannot be repeated, and may leave work behind."""
        words = self.words(line)
        self.begin()
        self.is_disturbed = True
        return self.time(words)

    def begin(self) -> None:
        """Waits until earlier work has ended, and forgets the controller's peak memory."""
        if self.is_disturbed:
            self.settle()
        pathlib.Path(f"/proc/{self.controller}/clear_refs").write_text("5")

    def settle(self) -> None:
        def spent() -> float:
            total = 0.0
            for pid in processes(""):
                with contextlib.suppress(OSError):
                    total += cpu_seconds(pid)
            return total

        def is_quiet() -> bool:
            before = spent()
            time.sleep(0.25)
            return spent() - before < 0.08
        within(30, is_quiet, 0)
        self.is_disturbed = False

    @property
    def peak(self) -> float:
        return self.kept_peak or mebibytes(self.controller, "VmHWM")

    @staticmethod
    def expect(what: str, found: object, expected: object) -> None:
        if found != expected:
            raise SetUpFailed(f"{what}: found {found}, expected {expected}")

    @staticmethod
    def wait(what: str, test: Callable[[], object], pause: float = 0.2) -> None:
        if not within(LIMIT, test, pause):
            raise SetUpFailed(f"{what}: not within {LIMIT} s")

    def status(self, kind: str, name: str, path: str) -> object:
        return dig(self.lab.get(kind, name), f"status.{path}")

    def wait_for_log(self, cluster: str, revision: int) -> None:
        """Reads the names of the segments, because the record shows them only many seconds later."""
        def is_stored() -> bool:
            segments = pathlib.Path(f"{self.lab.root}/backups/default/{cluster}").glob("*/log/*.log*")
            return any(int(re.search(r"-(\d+)\.log", path.name)[1]) >= revision for path in segments)
        self.wait(f"revision {revision} in the change log of {cluster}", is_stored)

    @contextlib.contextmanager
    def etcd(self, data: str, addresses: Sequence[str] = ()) -> Iterator[tuple[str, int]]:
        """Lends a single member that serves, with its URL and pid; it also listens at the addresses."""
        port = 30000 + 2 * next(self.numbers)
        url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"
        urls = ",".join([url, *(f"http://{address}:{port}" for address in addresses)])
        member = Service(
            [f"{self.options.etcd}/etcd", "--data-dir", data, "--listen-client-urls", urls, "--advertise-client-urls",
             url, "--listen-peer-urls", peer, "--quota-backend-bytes", str(8 << 30)], f"{self.directory}/etcd.log")

        def serves() -> bool:
            if member.has_ended():
                raise SetUpFailed("etcd has ended: " + pathlib.Path(member.log).read_text()[-400:])
            with contextlib.suppress(OSError), Etcd(url, timeout=60) as client:
                return bool(client.revision())
        try:
            self.wait("etcd serves", serves, 0.01)
            yield url, member.process.pid
        finally:
            member.process.terminate()
            within(10, member.has_ended, 0.05)
            member.kill()

    def import_addresses(self, count: int, per_member: int, spec: Callable[[int], dict]) -> tuple[str, list[str]]:
        """Starts few members for many clusters, each at its own address; their manifest, and the members' URLs."""
        records, urls = [], []
        for first in range(0, count, per_member):
            addresses = [f"127.20.{len(urls)}.{number + 1}" for number in range(min(per_member, count - first))]
            url, _ = self.running.enter_context(self.etcd(self.new_path, addresses))
            urls.append(url)
            for endpoint in (url.replace("127.0.0.1", address) for address in addresses):
                records.append(("EtcdCluster", f"fleet-{len(records)}", spec(len(records)) | {
                    "provider": "Imported", "endpoints": [endpoint],
                    "endpointMap": [{"advertised": url, "reachable": endpoint}]}))
        return self.manifest(*records), urls

    def start_time(self, data: str, keys: int | None = None) -> float:
        """How long etcd takes to serve a data directory, which is then removed; etcd may also count the keys."""
        began = time.monotonic()
        with self.etcd(data) as (url, _):
            seconds = time.monotonic() - began
            if keys is not None:
                self.expect("restored keys", self.count(f"--endpoints {url}"), keys)
        shutil.rmtree(data)
        return seconds

    def restore_member(self, cluster: str, point: str = "--latest") -> tuple[float, str]:
        """The time of the command, and the data directory of a single member."""
        data = self.new_path
        return self.once(
            f"lodestone restore member --from {self.lab.root}/backups/default/{cluster} {point} --data-dir {data} "
            "--member default --initial-cluster default=http://localhost:2380 --force"), data

    def count(self, access: str, prefix: str = "") -> int:
        answer = self.read(f"etcdctl {access} get --prefix '{prefix}' --limit 1 --keys-only -w json")
        return json.loads(answer).get("count", 0)

    def revision(self, access: str) -> int:
        return json.loads(self.read(f"etcdctl {access} get none -w json"))["header"]["revision"]

    def import_member(self, name: str, url: str) -> None:
        """Imports a member, and waits for its first backup and its change log."""
        spec = {"provider": "Imported", "endpoints": [url], "backup": {"log": {}, "drill": {"enabled": False}}}
        self.time(f"lodestone apply -f {self.manifest(('EtcdCluster', name, spec))}")
        self.wait(f"a backup of {name}", lambda: self.status("ec", name, "backup.lastSuccessTime"))
        self.time(f"lodestone wait ec/{name} --for condition=Logged --timeout {LIMIT}s")
