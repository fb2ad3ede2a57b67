"""Long work at one size: a large migration, a long change log beside etcdbrctl, a huge deletion, and a fleet."""
import contextlib
import functools
import gzip
import itertools
import os
import pathlib
import random
import shutil
import statistics
import threading
import time

from common import cpu_seconds, put_batch
from etcd import Etcd
from lab import SetUpFailed
from scenes.data import fill, mixed
from scenes.row import NotMeasured, Pair, Scene
from scenes.stage import Stage
from system import Service

migration = Scene("migration", Stage, has_two_sizes=False)


@migration.row("`migrate`, exact and idle, until three new members serve", "our `backup`")
def migrate(stage: Stage) -> Pair:
    """The source has no TLS, and random values of 1 KiB: 475 MiB at the default size."""
    spec = {"version": stage.version, "tls": {"enabled": False}, "backup": {"drill": {"enabled": False}}}
    stage.time(f"lodestone apply -f {stage.manifest(('EtcdCluster', 'a', spec))}")
    stage.time("lodestone wait ec/a --timeout 5m")
    chance = random.Random(stage.options.seed)
    fill(stage.lab.access("a")[0][0], ((b"/data/%09d" % key, chance.randbytes(1024)) for key in range(18 * stage.keys)))
    theirs = stage.once("lodestone backup a")
    return Pair(stage.once("lodestone migrate a b --automatic --release-source --without backup "
                           "--accept SourceWritable,NoWayBack"), theirs)


class PeerStage(Stage):
    """The controller and etcdbrctl back up one member, and then follow three times as many revisions as it has keys."""

    @property
    def peer(self) -> str:
        if not os.environ.get("ETCDBRCTL"):
            raise NotMeasured("ETCDBRCTL is not set")
        return os.environ["ETCDBRCTL"]

    @property
    def store(self) -> str:
        # etcdbrctl takes the container of a local storage as a path below HOME.
        return f"--storage-provider Local --store-container peer --snapstore-temp-directory {self.directory}"

    def peer_has(self, pattern: str) -> bool:
        """etcdbrctl writes a file under its final name, so only the end of its gzip stream shows that it is whole."""
        for path in pathlib.Path(f"{self.lab.root}/peer").rglob(pattern):
            with contextlib.suppress(EOFError, gzip.BadGzipFile):
                return bool(gzip.decompress(path.read_bytes()))
        return False

    @functools.cached_property
    def following(self) -> Pair:
        peer = self.peer
        with self.etcd(self.new_path) as (url, _), Etcd(url, timeout=60) as client:
            fill(url, mixed(self.options.seed, "/data/", self.keys))
            self.import_member("a", url)
            follower = Service(self.words(f"{peer} snapshot -e {url} {{store}} --delta-snapshot-period 5s "
                                          "--schedule '0 0 1 1 *'"), f"{self.directory}/peer.log", self.environment)
            self.wait("the backup of etcdbrctl", lambda: self.peer_has("Full-*"))
            self.settle()
            self.begin()
            pids = self.controller, follower.process.pid
            before = list(map(cpu_seconds, pids))
            # Each new key is written three times.
            for turn in range(3):
                keys = (key for key, _ in mixed(self.options.seed, "/later/", self.keys))
                pairs = zip(keys, (value for _, value in mixed(self.options.seed, f"{turn}", self.keys, 15_000)))
                while batch := list(itertools.islice(pairs, 100)):
                    put_batch(client, batch)
            last = client.revision()
            self.wait_for_log("a", last)
            self.wait("the last delta of etcdbrctl", lambda: self.peer_has(f"Incr-*-{last:08d}-*"))
            spent = Pair(*(cpu_seconds(pid) - earlier for pid, earlier in zip(pids, before)))
            follower.kill()
        return spent

    @functools.cached_property
    def peer_restore(self) -> float:
        self.following
        data = self.new_path
        return (self.once(f"{{peer}} restore {{store}} --data-dir {data} --restoration-temp-snapshots-dir {{new_path}}")
                + self.start_time(data, 2 * self.keys))


peer = Scene("peer", PeerStage, has_two_sizes=False)
peer.row("CPU to follow the revisions after a backup", "`etcdbrctl snapshot`")(lambda stage: stage.following)


@peer.row("`restore` from that backup and log, until it serves", "`etcdbrctl restore` and etcd")
def restore(stage: PeerStage) -> Pair:
    theirs = stage.peer_restore
    ours = stage.once("lodestone restore b --source-cluster a --latest --size 1 --without tls,backup")
    stage.expect("restored keys", stage.count(f"--endpoints {stage.lab.access('b')[0][0]}"), 2 * stage.keys)
    return Pair(ours, theirs)


@peer.row("`restore member` from them, and etcd", "`etcdbrctl restore` and etcd")
def restore_member(stage: PeerStage) -> Pair:
    theirs = stage.peer_restore
    ours, data = stage.restore_member("a")
    return Pair(ours + stage.start_time(data, 2 * stage.keys), theirs)


deletion = Scene("deletion", Stage, has_two_sizes=False)


def delete_all(stage: Stage, url: str, last_key: str) -> int:
    """Deletes the keys in one revision, and returns the revision of a later write."""
    # etcd can answer "request timed out" and still apply the deletion.
    with contextlib.suppress(SetUpFailed):
        stage.time(f"etcdctl --endpoints {url} del --prefix /c/")

    def is_applied() -> bool:
        with contextlib.suppress(OSError), Etcd(url, timeout=60) as client:
            return not client.keys(last_key)[1]
    stage.wait("the deletion", is_applied)
    with Etcd(url, timeout=60) as client:
        return client.put("later", "after-the-deletion")


@deletion.row("CPU of a member for a huge deletion, with a change log and a standby", "the same with `etcdctl watch`")
def huge_deletion(stage: Stage) -> Pair:
    """Both runs start from the same files. Both count the deletion itself, and end when its watchers have it."""
    count, first, second = 50 * stage.keys, stage.new_path, stage.new_path
    last_key, seen = f"/c/{count - 1:07d}", pathlib.Path(stage.new_path)
    with stage.etcd(first) as (url, _):
        fill(url, ((b"/c/%07d" % number, b"v") for number in range(count)))
    shutil.copytree(first, second)
    with stage.etcd(first) as (url, pid):
        watch = Service(stage.words(f"etcdctl --endpoints {url} watch --prefix '' -w protobuf"), seen)
        stage.wait("the watch", lambda: stage.time(f"etcdctl --endpoints {url} put later v") and seen.stat().st_size)
        stage.settle()
        began = cpu_seconds(pid)
        delete_all(stage, url, last_key)
        stage.wait("the deletion at the watch", lambda: b"after-the-deletion" in seen.read_bytes())
        theirs = cpu_seconds(pid) - began
        watch.kill()
    with stage.etcd(second) as (url, pid):
        stage.import_member("a", url)
        stage.once("lodestone migrate a standby --standby --size 1 --without tls,backup")
        before, seeding = stage.revision(f"--endpoints {url}"), stage.status("em", "a-to-standby", "seeding")
        stage.begin()
        began = cpu_seconds(pid)
        after = delete_all(stage, url, last_key)
        stage.wait_for_log("a", after)
        stage.wait("the deletion at the standby", lambda: (stage.status("em", "a-to-standby", "applied") or 0) >= after)
        ours = cpu_seconds(pid) - began
        stage.expect("refills of the standby", stage.status("em", "a-to-standby", "seeding"), seeding)
    stage.kept_peak = stage.peak
    for revision, keys in (before, count), (after, 1):
        stage.start_time(stage.restore_member("a", f"--at-revision {revision}")[1], keys)
    return Pair(ours, theirs)


fleet = Scene("fleet", Stage, has_two_sizes=False)


def write_each_second(url: str, offset: float) -> None:
    start = time.monotonic() + offset
    with Etcd(url, timeout=60) as client:
        for second in itertools.count():
            time.sleep(max(0.0, start + second - time.monotonic()))
            client.put("writer", random.randbytes(50).hex())


@fleet.row("CPU for a fleet with change logs and one write a second", "`etcdctl endpoint health` every 10 s")
def fleet_cpu(stage: Stage) -> Pair:
    """Each cluster has one member without TLS; one real member answers for a hundred of them."""
    count, window = max(2, stage.keys // 20), stage.options.window
    manifest, urls = stage.import_addresses(count, 100, lambda number: {"backup": {
        "interval": "1h" if number % 6 else "10m", "log": {}, "drill": {"enabled": False}}})
    for number, url in enumerate(urls):
        threading.Thread(target=write_each_second, args=(url, number / len(urls)), daemon=True).start()

    def probe() -> float:
        before = os.times()
        stage.time(f"etcdctl --endpoints {','.join(itertools.islice(itertools.cycle(urls), count))} endpoint health")
        return os.times().children_user + os.times().children_system - before.children_user - before.children_system
    theirs = statistics.median(probe() for _ in range(3)) * window / 10

    def stored() -> list[int]:
        return [cluster.get("status", {}).get("backup", {}).get("log", {}).get("revision", 0)
                for cluster in stage.lab.all("ec")]
    stage.time(f"lodestone apply -f {manifest}")
    stage.wait("all change logs", lambda: all(stored()), 5)
    stage.wait("the first inspections", lambda: "ControllerBehind" not in str(stage.lab.read("/findings")), 2)
    time.sleep(10)
    earlier, stage.is_disturbed = stored(), False
    stage.begin()
    began = cpu_seconds(stage.controller)
    time.sleep(window)
    ours = cpu_seconds(stage.controller) - began
    stage.expect("change logs that went on", sum(new > old for old, new in zip(earlier, stored())), count)
    return Pair(ours, theirs)
