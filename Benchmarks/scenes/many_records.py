"""The work on records, in a fleet with one Imported cluster for each 1,000 keys, and one empty Local cluster."""
import functools
import http.server
import json
import threading

from scenes.pages import add_page
from scenes.row import Pair, Scene
from scenes.stage import Stage


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class RecordStage(Stage):
    @functools.cached_property
    def folder(self) -> str:
        """The manifest of the fleet, which is applied and inspected."""
        count = max(2, self.keys // 1000)
        path, _ = self.import_addresses(count, 100, lambda _: {"backup": {"enabled": False}})
        own = self.manifest(("EtcdCluster", "own", {"version": self.version, "size": 1}))
        self.time(f"lodestone apply -f {own} -f {path}")
        self.time(f"lodestone wait ec/own ec/fleet-{count - 1} --timeout 5m")
        self.wait("the first backup", lambda: self.status("ec", "own", "backup.lastSuccessTime"))
        self.is_disturbed = True
        return path

    def begin(self) -> None:
        self.folder
        super().begin()

    @property
    def number(self) -> int:
        return next(self.numbers)

    @functools.cached_property
    def notifier(self) -> str:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        spec = {"webhook": {"url": f"http://127.0.0.1:{server.server_port}/"}}
        self.time(f"lodestone apply -f {self.manifest(('EtcdNotifier', 'hook', spec))}")
        return "hook"

    @functools.cached_property
    def rollout_start(self) -> float:
        """Its window opens once a year, so it changes no cluster."""
        return self.once("""lodestone rollout start waves --patch '{"holdLimit": "90ms"}' --window '0 0 1 1 *' """
                         "--window-length 1m --approval --waves 25%,100%")

    @property
    def rollout(self) -> str:
        self.rollout_start
        return "waves"

    @functools.cached_property
    def token(self) -> str:
        self.time("lodestone token create revoked --user ci")
        return "revoked"

    @functools.cached_property
    def foreign_manifest(self) -> str:
        return self.write("\n---\n".join(json.dumps({
            "apiVersion": "kstone.tkestack.io/v1alpha1", "kind": "EtcdCluster", "spec": {"clusterType": "imported"},
            "metadata": {"name": f"c{number}", "annotations": {"importedAddr": "http://127.0.0.1:1"}},
        }) for number in range(max(2, self.keys // 1000))))

    @functools.cached_property
    def editor(self) -> str:
        """An editor that adds a new label each time."""
        self.environment["EDITOR"] = "sh " + self.write('sed -i "0,/^metadata:/s//&\\n  labels: {edit: e$$}/" "$1"')
        return self.environment["EDITOR"]

    def secret(self) -> str:
        self.time(f"lodestone create secret {(name := f's{self.number}')} --from-literal a=b")
        return name


scene = Scene("records", RecordStage, has_two_sizes=True)
ONE = "`kubectl get` of one record", "kubectl get ec own"
ALL = "`kubectl get` of all clusters", "kubectl get ec"


def beside_kubectl(name: str, line: str, kubectl: str | None = None) -> None:
    scene.compare(f"`{name}`", f"lodestone {line}", "the same with kubectl", f"kubectl {kubectl or line}")


def single(name: str, line: str) -> None:
    """Adds a row for a command that cannot be repeated."""
    scene.row(f"`{name}`", ONE[0])(lambda stage: Pair(stage.once(f"lodestone {line}"), stage.time(ONE[1])))


for name, line in [("get", "get ec"), ("get -o yaml", "get ec -o yaml"), ("describe", "describe ec own"),
                   ("apply", "apply -f {folder}"), ("diff", "diff -f {folder}"), ("explain", "explain ec.spec"),
                   ("wait", "wait ec/own --for condition=Ready"), ("version", "version")]:
    beside_kubectl(name, line)
beside_kubectl("events", "events", "get events")
beside_kubectl("context list", "context list", "config get-contexts")
beside_kubectl("context show", "context show", "config current-context")
beside_kubectl("context use", "context use lodestone", "config use-context lodestone")
beside_kubectl("completion", "completion bash")
for name, line in [("label", "label ec/fleet-0 n=n{number} --overwrite"),
                   ("annotate", "annotate ec/fleet-0 n=n{number} --overwrite"),
                   ("create secret", "create secret generic s{number} --from-literal a=b")]:
    beside_kubectl(name, line)
PATCH = """patch ec fleet-0 -p '{"metadata": {"labels": {"p": "p{number}"}}}'"""
beside_kubectl("patch", PATCH, PATCH + " --type merge")


@scene.row("`edit`", "the same with kubectl")
def edit(stage: RecordStage) -> Pair:
    stage.editor
    return Pair(stage.once(f"lodestone edit secret {stage.secret()}"),
                stage.time(f"kubectl edit secret {stage.secret()}"))


@scene.row("`delete` of a Secret", "the same with kubectl")
def delete(stage: RecordStage) -> Pair:
    return Pair(stage.once(f"lodestone delete secret {stage.secret()}"),
                stage.time(f"kubectl delete secret {stage.secret()}"))


scene.compare("kubectl: all clusters", ALL[1], "the same from the API, with curl", "curl {clusters}")
for name, path in [("all clusters", "{clusters}"), ("the report", "{api}/report"), ("metrics", "{api}/metrics")]:
    scene.compare(f"API: {name}", f"curl {path}", "`/livez`", "curl {api}/livez")
for name, rest in [("status", "--fail-on never"), ("report", "--fail-on never"), ("versions", ""), ("budget", "")]:
    scene.compare(f"`{name}`", f"lodestone {name} {rest}", *ALL)
scene.compare("`convert`", "lodestone convert -f {foreign_manifest}", *ALL)
for name, rest in [
        ("advisories", "own"), ("backup list", ""), ("backup prune", "own"), ("backup key new", ""),
        ("budget set", "--per-host 2"), ("controller list", ""), ("crd print", ""), ("etcd list", ""),
        ("host list", ""), ("host cordon", "local"), ("host uncordon", "local"), ("token list", ""),
        ("secrets-key list", "--data-dir {lab.data}"), ("ui", "--print"), ("notifier test", "{notifier}"),
        ("notifier silence", "{notifier} --for 1h"), ("notifier unsilence", "{notifier}")]:
    scene.compare(f"`{name}`", f"lodestone {name} {rest}", *ONE)
for name, rest in [
        ("token create", "ci --user ci"), ("token revoke", "{token}"), ("kubeconfig", "--user ci -o {new_path}"),
        ("secrets-key rotate", "--data-dir {lab.data}")]:
    single(name, f"{name} {rest}")
for name, address, expected in [
        ("fleet", "/", "fleet-0"), ("backups", "/backups", "fleet-0"), ("versions", "/versions", "{version}"),
        ("machines", "/machines", "local"), ("a new cluster", "/create", "Create")]:
    add_page(scene, name, address, expected)
scene.row("`rollout start`", ALL[0])(lambda stage: Pair(stage.rollout_start, stage.time(ALL[1])))
scene.compare("`rollout status`", "lodestone rollout status {rollout}", *ALL)
scene.compare("`rollout list`", "lodestone rollout list", *ONE)
add_page(scene, "rollouts", "/rollouts", "{rollout}")
add_page(scene, "a rollout", "/rollouts/default/{rollout}", "fleet-0")
for name, rest in [("pause", ""), ("resume", ""), ("approve", "wave-2"), ("skip", "fleet-0"), ("abort", "")]:
    single(f"rollout {name}", f"rollout {name} {{rollout}} {rest}")


@scene.row("`migrate cancel`, without keys", ONE[0])
def cancel(stage: RecordStage) -> Pair:
    stage.once("lodestone migrate own cancelled")
    return Pair(stage.once("lodestone migrate cancel own-to-cancelled"), stage.time(ONE[1]))


@scene.row("`migrate failover`, without keys", ONE[0])
def failover(stage: RecordStage) -> Pair:
    stage.once("lodestone migrate own standby --standby")
    return Pair(stage.once("lodestone migrate failover own-to-standby --yes"), stage.time(ONE[1]))
