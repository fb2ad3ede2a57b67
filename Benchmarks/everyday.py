#!/usr/bin/python3
"""Times each command and each page of the dashboard beside a baseline, and prints one table in Markdown.

The scenes "cluster" and "records" run at the usual size and at ten times that. The others have one size, which follows
from --keys: "migration" has 18 times as many keys, "peer" 3 times as many revisions, "deletion" 50 times as many keys,
and "fleet" one cluster for each 20 keys. ETCDBRCTL names the executable of Gardener's etcd-backup-restore.

The run fails if a row fails, or if the executable has a command or a page without a row or a reason.
"""
import argparse
import json
import os
import random
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from common import isolated, print_table  # noqa: E402
from scenes import cluster, heavy, many_records  # noqa: E402
from scenes.row import NotMeasured, Row, Scene  # noqa: E402
from scenes.stage import Stage  # noqa: E402

SCENES = [cluster.scene, many_records.scene, heavy.migration, heavy.peer, heavy.deletion, heavy.fleet]
UNTIMED = {
    "it runs until it is stopped": ["controller", "controller witness", "gateway", "host", "watch"],
    "Benchmarks/disk.py compares it with fio": ["check disk"],
    "Benchmarks/repair.sh times it on nodes": ["recover"],
    "it needs a second machine or a node": [
        "host drain", "host invite", "host join", "host remove", "node invite", "node join", "node sync"],
    "it needs a second controller or a stopped one": [
        "controller remove", "controller restore", "secrets-key prune", "store move"],
    "it needs another release of etcd": ["etcd add", "etcd remove", "upgrade"],
    "it needs Kubernetes": ["crd release"],
    "it follows an accident": ["accept", "adopt", "remove-member"],
    "it takes back or completes a rare change": ["backup seal", "migrate remove", "rollout revert"],
}


def uncovered_commands(executable: str) -> list[str]:
    """The commands without a row or a reason, and the reasons without a command."""
    text = subprocess.run([executable, "help", "--all"], capture_output=True, text=True, check=True).stdout
    commands = set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*)  +[A-Z]", text, re.MULTILINE))
    timed = {found for scene in SCENES for row in scene.rows
             for found in re.findall(r"`([a-z][a-z-]*(?: [a-z][a-z-]*)*)[^`]*`", row.name)}
    return sorted(commands ^ (timed | {name for names in UNTIMED.values() for name in names}))


def uncovered_pages(stage: Stage) -> list[str]:
    routes = re.findall(r"^  \[/(\^.*\$)/, ", stage.read("curl {api}/ui/app.js"), re.MULTILINE)
    pages = [row.page for scene in SCENES for row in scene.rows if row.page]
    return [route for route in routes if not any(re.search(route, page) for page in pages)] if routes else ["all"]


def chosen(scene: Scene, options: argparse.Namespace) -> list[Row]:
    return [row for row in scene.rows if not options.rows or any(
        name == scene.name or row.name.replace("`", "").startswith(name) for name in options.rows)]


def play(scene: Scene, keys: int, directory: str, options: argparse.Namespace) -> None:
    """Prints a line of JSON for each row."""
    stage = scene.stage(options, directory, keys)
    if pages := uncovered_pages(stage):
        sys.exit(f"these pages of the dashboard have no row: {', '.join(pages)}")
    for row in chosen(scene, options):
        began = time.monotonic()
        try:
            result = row.measure(stage)._asdict() | {"peak": stage.peak}
        except NotMeasured as reason:
            result = {"note": f"not measured: {reason}"}
        except Exception as error:
            result = {"note": "failed", "error": f"{type(error).__name__}: {error}"}
        print(f"{scene.name}, {keys} keys, {time.monotonic() - began:.1f} s: {row.name}: {result}", file=sys.stderr)
        print(json.dumps([row.name, result]), flush=True)
    # The end of the namespace ends all members at once.
    os._exit(0)


def figure(value: float) -> str:
    return f"{value:.0f}" if value >= 10 else f"{value:.1f}" if value >= 1 else f"{value:.2f}"


def cells(row: Row, results: list[dict]) -> list[str]:
    """The time and the memory are those of the last size."""
    ratios = [result.get("note") or figure(result["ours"] / max(result["baseline"], 1e-3)) for result in results]
    first, last = results[0], results[-1]
    seconds = last.get("ours")
    return [row.name, row.baseline, *(ratios + [""])[:2],
            "" if seconds is None else f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{figure(seconds)} s",
            figure(seconds / first["ours"]) if first is not last and seconds and "ours" in first else "",
            f"{last['peak']:.0f} MiB" if "peak" in last else ""]


def measure(options: argparse.Namespace) -> bool:
    lines, has_failed = [], False
    for scene in SCENES:
        rows, runs = chosen(scene, options), []
        for factor in (1, 10)[:2 if scene.has_two_sizes and not options.usual_only else 1] if rows else ():
            done = isolated(options.executable, options.etcd, f"{scene.name} {factor * options.keys} {options.seed}",
                            stdout=subprocess.PIPE)
            runs.append(dict(map(json.loads, done.stdout.splitlines())))
        for row in rows:
            results = [run.get(row.name, {"note": "failed"}) for run in runs]
            has_failed |= any(result.get("note") == "failed" for result in results)
            lines.append(cells(row, results))
    print(f"The usual size is {options.keys:,} keys, and the seed is {options.seed}.\n")
    print_table(["work", "baseline", "ratio", "at ten times", "time", "growth", "controller's peak"], lines, texts=2)
    if not options.rows:
        print("\nNot timed here:")
        for reason, names in UNTIMED.items():
            print(f"- {', '.join(f'`{name}`' for name in names)}: {reason}")
    return not has_failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("executable", type=os.path.abspath)
    parser.add_argument("rows", nargs="*", help="scenes, or the beginnings of rows, such as check; all if not given")
    parser.add_argument("--etcd", default="/usr/bin", type=os.path.abspath, help="the directory of an etcd")
    parser.add_argument("--kubectl", default="/usr/bin/kubectl", type=os.path.abspath, help="the executable")
    parser.add_argument("--keys", default=20_000, type=int, help="the usual size")
    parser.add_argument("--usual-only", action="store_true", help="leave out the larger size")
    parser.add_argument("--seed", default=random.randrange(1, 10_000), type=int, help="a new one if not given")
    parser.add_argument("--window", default=60, type=int, help="seconds for which the fleet is measured")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    if options.inside:
        name, keys, seed = options.inside[0].split()
        options.seed = int(seed)
        play(next(scene for scene in SCENES if scene.name == name), int(keys), options.inside[1], options)
    if commands := uncovered_commands(options.executable):
        sys.exit(f"the rows and UNTIMED do not fit the commands of the executable: {', '.join(commands)}")
    for name in options.rows:
        if not any(chosen(scene, argparse.Namespace(rows=[name])) for scene in SCENES):
            parser.error(f'no scene or row is named "{name}"')
    sys.exit(not measure(options))


if __name__ == "__main__":
    main()
