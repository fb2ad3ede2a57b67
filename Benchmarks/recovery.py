#!/usr/bin/python3
"""Measures repairs of a large database with each executable in turns, and prints a table in Markdown.

local: a backup is made, and restored to three members with TLS. Two lose their data during writes, and the cluster is
recovered. The memory is the controller's peak. It needs twelve times the size of the database in /var/tmp.
node: the repairs of repair.sh, which needs root. The memory is the command's peak.

Each ratio is a time divided by that of the first executable. The memory of etcd is not counted.
"""
import argparse
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from common import isolated, mebibytes, print_table  # noqa: E402
from etcd import Etcd, encode  # noqa: E402
from lab import GROUP, Lab, SetUpFailed  # noqa: E402
from records import dig  # noqa: E402
from system import etcd_versions, send, within  # noqa: E402

LIMIT = 1800
# The seconds and the peak memory in MiB, by the name of the repair.
Figures = dict[str, tuple[float, float]]


def connect(lab: Lab, name: str) -> Etcd:
    urls, certificates = lab.access(name)
    return Etcd(urls[0], certificates, timeout=120)


def fill(lab: Lab, name: str, size: int) -> None:
    """Writes random values of 1 KiB, until the database has the size."""
    database = pathlib.Path(lab.members(name)[0]["data-dir"], "member/snap/db")
    with connect(lab, name) as etcd:
        for batch in itertools.takewhile(lambda _: database.stat().st_size < size << 20, itertools.count()):
            puts = (encode((1, f"/keys/{batch:06}/{key:03}".encode()), (2, os.urandom(1024))) for key in range(128))
            etcd.call("KV/Txn", *((2, encode((2, put))) for put in puts))


def timed(lab: Lab, *words: str) -> tuple[float, float]:
    controller = lab.controllers[0].process.pid
    pathlib.Path(f"/proc/{controller}/clear_refs").write_text("5")
    began = time.monotonic()
    lab.require(*words, limit=LIMIT)
    return time.monotonic() - began, mebibytes(controller, "VmHWM")


def lose_majority(lab: Lab, name: str) -> dict:
    """Kills all members at once after a write, which is then only in their logs, and erases two; returns the keys."""
    members = lab.members(name)
    with connect(lab, name) as etcd:
        for number in range(100):
            etcd.put(f"last/{number}", "acknowledged")
        keys = etcd.keys("last/")[1]
    for member in members:
        send(member["pid"], signal.SIGSTOP)
    for member in members:
        if member is not members[0]:
            shutil.rmtree(member["data-dir"])
    for member in members:
        send(member["pid"], signal.SIGKILL)
    # A member that restarts without a quorum may never answer, and the phase then stays Unknown.
    if not within(LIMIT, lambda: sum(
            member["phase"] == "Failed" for member in dig(lab.get("ec", name), "status.members", [])) >= 2):
        raise SetUpFailed("the cluster has not lost its quorum")
    return keys


def measure_local(directory: str, size: int) -> Figures:
    lab = Lab(directory, lambda _: None, in_memory=False)
    lab.start("local")
    spec = {
        "version": etcd_versions()[0], "size": 1, "tls": {"automatic": True},
        "storage": {"quota": f"{max(2 * size, 256)}Mi"},
        "backup": {"interval": "24h", "storage": {"type": "Directory"},
                   "drill": {"interval": "24h", "suspend": True}}}
    manifest = {"apiVersion": GROUP, "kind": "EtcdCluster", "metadata": {"name": "a"}, "spec": spec}
    lab.require("apply", "-f", "-", text=json.dumps(manifest))
    lab.require("wait", "ec/a", "--timeout", "140s")
    fill(lab, "a", size)
    figures = {"Local: a backup": timed(lab, "backup", "a")}
    figures["Local: a restore to three members"] = timed(
        lab, "restore", "b", "--source-cluster", "a", "--latest", "--size", "3", "--without", "backup")
    lab.require("delete", "ec", "a", "--unprotect", "--yes")
    keys = lose_majority(lab, "b")
    figures["Local: a recovery from one member"] = timed(lab, "recover", "b", "--yes")
    with connect(lab, "b") as etcd:
        if etcd.keys("last/")[1] != keys:
            raise SystemExit("the recovered cluster lacks acknowledged writes")
    return figures


def local(options: argparse.Namespace, executable: str) -> Figures:
    done = isolated(executable, options.etcd, "local", stdout=subprocess.PIPE)
    if done.returncode:
        sys.exit(f"{executable} has failed")
    return json.loads(done.stdout)


def node(options: argparse.Namespace, executable: str) -> Figures:
    with tempfile.TemporaryDirectory() as directory:
        table = subprocess.run(
            [pathlib.Path(__file__).with_name("repair.sh"), executable, directory, str(options.mebibytes), "1"],
            env=os.environ | {"NODES_ETCD": options.etcd}, stdout=subprocess.PIPE, text=True)
    if table.returncode:
        sys.exit(f"{table.stdout}repair.sh has failed with {executable}")
    rows = re.findall(r"^\| (.+) \| ([\d.]+) s \|.*\| (\d+) MiB \|$", table.stdout, re.MULTILINE)
    return {f"node: {name}": (float(seconds), float(memory)) for name, seconds, memory in rows}


def compare(options: argparse.Namespace) -> None:
    results: dict[str, list[list[tuple[float, float]]]] = {}
    for turn in range(options.rounds):
        for column, executable in list(enumerate(options.executables))[::-1 if turn % 2 else 1]:
            for name, figures in {"local": local, "node": node}[options.benchmark](options, executable).items():
                results.setdefault(name, [[] for _ in options.executables])[column].append(figures)

    def cells(row: list[list[tuple[float, float]]]) -> list[str]:
        times = [statistics.median(seconds for seconds, _ in runs) for runs in row]
        return [f"{seconds:.1f} s ({seconds / times[0]:.2f}), {max(memory for _, memory in runs):.0f} MiB"
                for seconds, runs in zip(times, row)]
    print_table([f"{options.mebibytes} MiB: time (ratio), memory", *options.executables],
                ([name, *cells(row)] for name, row in results.items()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("benchmark", choices=["local", "node"])
    parser.add_argument("executables", nargs="+", type=os.path.abspath)
    parser.add_argument("--etcd", default="/usr/bin", type=os.path.abspath, help="the directory of an etcd")
    parser.add_argument("--mebibytes", default=2048, type=int, help="the size of the database")
    parser.add_argument("--rounds", default=2, type=int, help="runs for each executable, in alternating order")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        print(json.dumps(measure_local(options.inside[1], options.mebibytes)))
    else:
        compare(options)


if __name__ == "__main__":
    main()
