"""The work on one Local cluster of three members with the defaults: TLS, backups and a change log."""
import base64
import functools
import json
import os
import time
from collections.abc import Callable

from scenes.data import fill, mixed
from scenes.pages import add_page
from scenes.row import Pair, Scene
from scenes.stage import Stage

# Both have a fifth of all keys.
DELETED = ["/registry/pods/", "/data/old/"]
# etcd accepts a new member only after all others have been connected for this time.
MEMBERSHIP_RULE = 5


class ClusterStage(Stage):
    @functools.cached_property
    def cluster(self) -> str:
        """Half of the keys are the objects of "lodestone load", and half have mixed shapes."""
        self.time(f"lodestone apply -f {self.manifest(('EtcdCluster', 'a', {'version': self.version}))}")
        self.time("lodestone wait ec/a --timeout 5m")
        self.urls, self.certificates = self.lab.access("a")
        self.time(f"lodestone load a --keys {self.keys // 2} --seed {self.options.seed}")
        self.put("/data/old/", self.keys // 5)
        self.put("/data/new/", self.keys * 3 // 10)
        self.wait("the first backup", lambda: self.status("ec", "a", "backup.lastSuccessTime"))
        self.is_disturbed = True
        return "a"

    def put(self, prefix: str, count: int) -> None:
        fill(self.urls[0], mixed(self.options.seed, prefix, count), self.certificates)

    @functools.cached_property
    def tls(self) -> str:
        self.cluster
        return "--cacert {0}/ca.crt --cert {0}/tls.crt --key {0}/tls.key".format(self.certificates)

    @property
    def member(self) -> str:
        """The options with which lodestone and etcdctl reach one member."""
        return f"{self.tls} --endpoints {self.urls[0]}"

    @functools.cached_property
    def key(self) -> str:
        return self.read("etcdctl {member} get --prefix /registry/example.com/ --limit 1 --keys-only").strip()

    @property
    def encoded_key(self) -> str:
        return base64.urlsafe_b64encode(self.key.encode()).decode().rstrip("=")

    def save(self, program: str) -> tuple[float, str]:
        path = self.new_path
        return self.once(f"{program} snapshot save {{member}} {path}"), path

    @functools.cached_property
    def stock_save(self) -> tuple[float, str]:
        return self.save("etcdctl")

    @functools.cached_property
    def own_save(self) -> float:
        seconds, path = self.save("lodestone")
        os.remove(path)
        return seconds

    @property
    def snapshot(self) -> str:
        return self.stock_save[1]

    @functools.cached_property
    def stock_restore(self) -> tuple[float, float]:
        """The times of etcdutl and of the start of etcd."""
        data = self.new_path
        return self.once(f"etcdutl snapshot restore {{snapshot}} --data-dir {data}"), self.start_time(data)

    @functools.cached_property
    def own_backup(self) -> tuple[float, str]:
        return self.once("lodestone backup {cluster} -o name"), self.output.read_text().strip().split("/")[-1]

    @property
    def backup(self) -> str:
        return self.own_backup[1]

    @property
    def backed_up(self) -> str:
        self.backup
        return self.cluster

    @functools.cached_property
    def restored(self) -> float:
        """Creates the cluster "restored" with one member."""
        return self.once("lodestone restore restored --from-backup {backup} --size 1 --without backup")

    @property
    def restored_data(self) -> str:
        self.restored
        return self.lab.members("restored")[0]["data-dir"]

    @functools.cached_property
    def deleted(self) -> float:
        self.restored
        return self.once("lodestone delete ec restored --unprotect")

    @functools.cached_property
    def deletion(self) -> tuple[int, int]:
        """Deletes two fifths of the keys after a backup; the revision before that, and their number."""
        self.backup, self.snapshot
        before = self.revision(self.member)
        count = sum(int(self.read(f"etcdctl {{member}} del --prefix {prefix}")) for prefix in DELETED)
        self.wait_for_log("a", self.revision(self.member))
        self.is_disturbed = True
        return before, count

    @property
    def before(self) -> int:
        return self.deletion[0]

    @property
    def backup_time(self) -> str:
        self.deletion
        return self.status("eb", self.backup, "completionTime")

    @functools.cached_property
    def later_snapshot(self) -> str:
        self.deletion
        return self.save("etcdctl")[1]

    @functools.cached_property
    def own_diff(self) -> float:
        return self.once("lodestone snapshot diff {snapshot} {later_snapshot}")

    @functools.cached_property
    def ready(self) -> float:
        return self.once("lodestone migrate {cluster} b --size 1")

    @functools.cached_property
    def approved(self) -> float:
        self.ready
        return self.once("lodestone migrate approve a-to-b")

    @functools.cached_property
    def gateway(self) -> float:
        return self.once("lodestone expose {cluster}")

    @property
    def exposed(self) -> str:
        self.gateway
        return self.cluster

    @property
    def migration(self) -> str:
        self.ready
        return "a-to-b"

    def compact(self, program: str) -> float:
        """Writes a tenth of the keys twice, and times the compaction of their first values."""
        for _ in range(2):
            self.put("/data/again/", self.keys // 10)
        revision = self.revision(self.member)
        return self.once(f"lodestone compact a --revision {revision}" if program == "lodestone"
                         else f"etcdctl {{member}} compact --physical {revision}")

    def lines(self) -> int:
        return self.output.read_bytes().count(b"\n")


scene = Scene("cluster", ClusterStage, has_two_sizes=True)
SAVE, OWN_SAVE, STOCK_RESTORE = "`etcdctl snapshot save`", "our `snapshot save`", "`etcdutl snapshot restore` and etcd"
KEYS, GET = "etcdctl {member} get --prefix '' --keys-only", "etcdctl {member} get {key}"
STATUS = "`etcdutl snapshot status`", "etcdutl snapshot status {snapshot}"
ONE_RECORD = "`kubectl get` of one record", "kubectl get ec {cluster}"

scene.compare("`keys --limit 0`", "lodestone keys {cluster} --limit 0", "`etcdctl get --prefix --keys-only`", KEYS)
scene.compare("`keys`, the first 100", "lodestone keys {cluster}", "the same with `--limit 100`", KEYS + " --limit 100")
scene.compare("API: 100 keys", "curl {clusters}/{cluster}/keys", "the same with `--limit 100`", KEYS + " --limit 100")
scene.compare("`value`", "lodestone value {cluster} {key}", "`etcdctl get`", GET)
scene.compare("API: a value", "curl {clusters}/{cluster}/value?key={encoded_key}", "`etcdctl get`", GET)
scene.compare("kubectl: a value", "kubectl get --raw {clusters}/{cluster}/value?key={encoded_key}", "`etcdctl get`",
              GET)
scene.compare("`endpoints`", "lodestone endpoints {cluster}", "`etcdctl member list`", "etcdctl {member} member list")
scene.compare("`alarm list`", "lodestone alarm list {cluster}", "`etcdctl alarm list`", "etcdctl {member} alarm list")
scene.compare("`alarm disarm`", "lodestone alarm disarm {cluster}", "`etcdctl alarm disarm`",
              "etcdctl {member} alarm disarm")
scene.row("`snapshot save`", SAVE)(lambda stage: Pair(stage.own_save, stage.stock_save[0]))
scene.row("`backup`", SAVE)(lambda stage: Pair(stage.own_backup[0], stage.stock_save[0]))
scene.compare("`snapshot verify`", "lodestone snapshot verify {snapshot}", *STATUS)
scene.compare("`snapshot inspect`", "lodestone snapshot inspect {snapshot}", *STATUS)
scene.compare("`backup verify`", "lodestone backup verify {backup}", *STATUS)


def after(name: str, line: str, baseline: str, seconds: Callable[[ClusterStage], float]) -> None:
    """Adds a row for a command that runs once, after its baseline."""
    def measure(stage: ClusterStage) -> Pair:
        theirs = seconds(stage)
        return Pair(stage.once(line), theirs)
    scene.row(name, baseline)(measure)


after("`check`", "lodestone check {member} --fail-on never", OWN_SAVE, lambda stage: stage.own_save)
after("`inspect`", "lodestone inspect {cluster} --fail-on never", OWN_SAVE, lambda stage: stage.own_save)
after("`snapshot export` of a backup", "lodestone snapshot export ec/a {new_path} --from-backup {backup}", SAVE,
      lambda stage: stage.stock_save[0])
after("`backup drill`", "lodestone backup drill {backed_up}", STOCK_RESTORE,
      lambda stage: sum(stage.stock_restore))


@scene.row("`restore member`", "`etcdutl snapshot restore`")
def restore_member(stage: ClusterStage) -> Pair:
    theirs, backup = stage.stock_restore[0], stage.backup
    return Pair(stage.restore_member("a", f"--from-backup {backup}")[0], theirs)


@scene.row("`restore` to one member", STOCK_RESTORE)
def restore(stage: ClusterStage) -> Pair:
    theirs = sum(stage.stock_restore)
    return Pair(stage.restored, theirs)


after("`rehearse`", "lodestone rehearse {restored_data} --etcd {options.etcd}/etcd", STOCK_RESTORE,
      lambda stage: sum(stage.stock_restore))
scene.row("`delete` of a cluster", "a start of etcd")(lambda stage: Pair(stage.deleted, stage.stock_restore[1]))


@scene.row("`undelete`", "a start of etcd")
def undelete(stage: ClusterStage) -> Pair:
    theirs, _ = stage.stock_restore[1], stage.deleted
    ours = stage.once("lodestone undelete restored")
    stage.time("lodestone delete ec restored --unprotect")
    return Pair(ours, theirs)


@scene.row("`import`, with its first backup", SAVE)
def import_cluster(stage: ClusterStage) -> Pair:
    data = stage.new_path
    stage.time(f"etcdutl snapshot restore {{snapshot}} --data-dir {data}")
    with stage.etcd(data) as (url, _):
        ours = stage.once(f"lodestone import other --endpoints {url} --drill=false")
        stage.time("lodestone delete ec other --unprotect")
    return Pair(ours, stage.stock_save[0])


@scene.row("`snapshot diff`, two fifths of the keys", "two `etcdutl snapshot status`")
def snapshot_diff(stage: ClusterStage) -> Pair:
    return Pair(stage.own_diff, stage.time(STATUS[1]) + stage.time("etcdutl snapshot status {later_snapshot}"))


@scene.row("`changes`, two fifths of the keys", "our `snapshot diff`")
def changes(stage: ClusterStage) -> Pair:
    theirs = stage.own_diff
    ours = stage.once("lodestone changes a --since-revision {before} --limit 0 -o name")
    stage.expect("changed keys", stage.lines(), stage.deletion[1])
    return Pair(ours, theirs)


scene.compare("API: 100 changes", "curl {clusters}/{cluster}/changes?sinceRevision={before}", "`etcdctl get`", GET)
scene.compare("`keys --limit 0` of the past", "lodestone keys {cluster} --limit 0 --at-revision {before}",
              "`etcdctl get --prefix --keys-only --rev`", KEYS + " --rev {before}")
scene.compare("`value` of the past", "lodestone value {cluster} {key} --at-revision {before}", "`etcdctl get --rev`",
              GET + " --rev {before}")
add_page(scene, "keys", "/clusters/default/{cluster}/keys", "registry")
add_page(scene, "changes", "/clusters/default/{cluster}/changes?since={backup_time}", "deleted")


@scene.row("`restore keys`, two fifths of the keys", "our `load` of as many")
def restore_keys(stage: ClusterStage) -> Pair:
    count = stage.deletion[1]
    theirs = stage.once(f"lodestone load a --keys {count} --prefix /baseline")
    stage.time("etcdctl {member} del --prefix /baseline")
    ours = stage.once(f"lodestone restore keys a {' '.join(DELETED)} --at-revision {{before}} --yes")
    stage.expect("restored keys", sum(stage.count(stage.member, prefix) for prefix in DELETED), count)
    return Pair(ours, theirs)


@scene.row("`load`, a tenth of the keys", "transactions of 128 keys from Python")
def load(stage: ClusterStage) -> Pair:
    ours = stage.once(f"lodestone load {{cluster}} --keys {stage.keys // 10} --prefix /sample")
    began = time.monotonic()
    stage.put("/sample-mixed/", stage.keys // 10)
    theirs = time.monotonic() - began
    stage.time("etcdctl {member} del --prefix /sample")
    return Pair(ours, theirs)


@scene.row("`compact`", "`etcdctl compact --physical`")
def compact(stage: ClusterStage) -> Pair:
    stage.time(f"etcdctl {{member}} compact --physical {stage.revision(stage.member)}")
    return Pair(stage.compact("lodestone"), stage.compact("etcdctl"))


@scene.row("`defrag`", "`etcdctl defrag --cluster`")
def defrag(stage: ClusterStage) -> Pair:
    return Pair(stage.once("lodestone defrag {cluster}"), stage.once("etcdctl {member} defrag --cluster"))


@scene.row("`move-leader`", "`etcdctl move-leader`")
def move_leader(stage: ClusterStage) -> Pair:
    ours = stage.once("lodestone move-leader {cluster}")
    members = json.loads(stage.read("etcdctl {member} endpoint status --cluster -w json"))
    followers = {one["Status"]["header"]["member_id"] for one in members} - {members[0]["Status"]["leader"]}
    return Pair(ours, stage.once(f"etcdctl {{tls}} --endpoints {','.join(stage.urls)} move-leader {min(followers):x}"))


after("`restart` of three members", "lodestone restart {cluster}", "three starts of etcd",
      lambda stage: 3 * stage.stock_restore[1])


@scene.row("`scale` from 3 to 5", "twice a snapshot, a start of etcd and its pause of 5 s")
def scale(stage: ClusterStage) -> Pair:
    theirs = 2 * (stage.stock_save[0] + stage.stock_restore[1] + MEMBERSHIP_RULE)
    ours = stage.once("lodestone scale {cluster} --size 5 --wait")
    stage.time("lodestone scale a --size 3 --wait")
    return Pair(ours, theirs)


scene.compare("`logs`", "lodestone logs {cluster}", *ONE_RECORD)
scene.compare("`logs analyze`", "lodestone logs analyze {cluster}", "our `logs`", "lodestone logs {cluster}")
scene.compare("`advise`", "lodestone advise {cluster}", *ONE_RECORD)
after("`diagnose`", "lodestone diagnose {cluster} {new_path}.tar.gz", "our `logs`",
      lambda stage: stage.time("lodestone logs {cluster}"))
scene.row("`expose`", "a start of etcd")(lambda stage: Pair(stage.gateway, stage.stock_restore[1]))
scene.compare("`top`", "lodestone top {exposed} --once", *ONE_RECORD)
add_page(scene, "a cluster", "/clusters/default/{cluster}", "a-2")
add_page(scene, "logs", "/clusters/default/{cluster}/logs", "a-0")
add_page(scene, "traffic", "/clusters/default/{exposed}/traffic", "Requests/s")
scene.row("`migrate` to one member, until it is ready", "our `backup`")(
    lambda stage: Pair(baseline=stage.own_backup[0], ours=stage.ready))
add_page(scene, "migrations", "/migrations", "{migration}")
add_page(scene, "a migration", "/migrations/default/{migration}", "Ready")
scene.compare("`migrate watch`", "lodestone migrate watch {migration}", *ONE_RECORD)
scene.compare("`migrate list`", "lodestone migrate list", *ONE_RECORD)
scene.row("`migrate approve`", "our `backup`")(lambda stage: Pair(baseline=stage.own_backup[0], ours=stage.approved))


@scene.row("`migrate rollback`", "a start of etcd")
def rollback(stage: ClusterStage) -> Pair:
    theirs, _ = stage.stock_restore[1], stage.approved
    return Pair(stage.once("lodestone migrate rollback a-to-b --yes"), theirs)
