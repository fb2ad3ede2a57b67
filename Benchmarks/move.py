#!/usr/bin/python3
"""Measures a move with the defaults, and prints tables in Markdown. It makes its own namespaces.

pause: the pause of a cut-over with each executable in turns, while a client writes at a member or at a gateway.
recording: the controller's memory while a client writes to the destination, and then the time of the rollback.
"""
import argparse
import contextlib
import itertools
import json
import os
import re
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
from common import isolated, mebibytes, print_table, put_batch, spread  # noqa: E402
from etcd import Etcd  # noqa: E402
from lab import Lab  # noqa: E402
from records import dig  # noqa: E402
from system import etcd_versions, within  # noqa: E402

BATCH, KEYS, ROWS = 250, 1000, 10
UNITS = {"ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9, "s": 1, "m": 60}


def prepare(directory: str, size: int, has_gateway: bool) -> Lab:
    """A source with TLS, backups and a change log, whatever the defaults of the executable are, and a ready copy."""
    lab = Lab(directory, lambda _: None, in_memory=False)
    lab.start("local")
    backup = {"interval": "1h", "storage": {"type": "Directory"}, "log": {"interval": "5s"}}
    spec = {"version": etcd_versions()[0], "size": size, "tls": {"automatic": True}, "backup": backup}
    lab.apply("EtcdCluster", "a", spec)
    lab.require("wait", "ec/a", "--timeout", "140s")
    if has_gateway:
        lab.require("expose", "a")
    lab.require("migrate", "a", "b", "--size", "1")
    return lab


def connect(lab: Lab, name: str) -> Etcd:
    urls, certificates = lab.access(name)
    return Etcd(urls[0], certificates, timeout=60)


def status(lab: Lab, path: str):
    return dig(lab.get("em", "a-to-b"), f"status.{path}")


def cut_over(lab: Lab) -> None:
    lab.require("migrate", "approve", "a-to-b")


def measure_pause(directory: str, has_gateway: bool) -> dict:
    lab, times = prepare(directory, 3, has_gateway), []

    def write() -> None:
        with contextlib.suppress(OSError), connect(lab, "a") as etcd:
            for number in itertools.count():
                etcd.put(f"key/{number % KEYS}", str(number))
                times.append(time.monotonic())
                time.sleep(0.005)
    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    time.sleep(3)
    began = time.monotonic()
    cut_over(lab)
    figures = {"from the approval until the destination serves": time.monotonic() - began}
    parts = re.findall(r"([\d.]+)([a-zµ]+)", status(lab, "pause"))
    figures["pause, by the record"] = sum(float(number) * UNITS[unit] for number, unit in parts)
    if has_gateway:
        time.sleep(2)
        if not writer.is_alive():
            raise SystemExit("a write at the gateway has failed")
        figures["longest time between two writes"] = max(b - a for a, b in itertools.pairwise(times) if b > began)
    return figures


def memory(lab: Lab) -> str:
    pid = lab.controllers[0].process.pid
    return " | ".join(f"{mebibytes(pid, field):.0f} MiB" for field in ("RssAnon", "VmRSS", "VmHWM"))


def measure_recording(directory: str, revisions: int) -> None:
    lab = prepare(directory, 1, has_gateway=False)
    cut_over(lab)
    print("| revisions written | recorded | seconds | heap | resident | peak |\n|---|---|---|---|---|---|")
    with connect(lab, "b") as etcd:
        first, began, number = etcd.revision(), time.monotonic(), 0
        for row in range(ROWS + 1):
            while number < revisions * row // ROWS:
                put_batch(etcd, [(b"key/%d" % (n % KEYS), b"%0100d" % n) for n in range(number, number + BATCH)])
                number += BATCH
            last, expected = etcd.keys("key/")
            if last - first != number:
                raise SystemExit(f"{number} writes have made {last - first} revisions")
            if row in (0, ROWS) and not within(300, lambda: (status(lab, "wayBack.recorded") or 0) >= last):
                raise SystemExit(f"revision {last} is not recorded: {status(lab, 'wayBack')}")
            recorded = status(lab, "wayBack.recorded")
            print(f"| {last - first:,} | {f'{recorded - first:,}' if recorded else 'unknown'} | "
                  f"{time.monotonic() - began:.0f} | {memory(lab)} |", flush=True)
    began = time.monotonic()
    lab.require("migrate", "rollback", "a-to-b", limit=3600)
    print(f"| after the rollback | | {time.monotonic() - began:.0f} | {memory(lab)} |")
    with connect(lab, "a") as etcd:
        if etcd.keys("key/")[1] != expected:
            raise SystemExit("the source lacks writes after the rollback")


def measure(options: argparse.Namespace, executable: str, route: str, **streams) -> str:
    done = isolated(executable, options.etcd, route, **streams)
    if done.returncode:
        sys.exit(f"{executable} has failed")
    return done.stdout


def compare_pauses(options: argparse.Namespace) -> None:
    results = {}
    for turn, route in itertools.product(range(options.rounds), ("member", "gateway")):
        for column, executable in list(enumerate(options.executables))[::-1 if turn % 2 else 1]:
            for name, seconds in json.loads(measure(options, executable, route, stdout=subprocess.PIPE)).items():
                row = results.setdefault(f"client at a {route}: {name}", [[] for _ in options.executables])
                row[column].append(seconds * 1000)
    print_table(["median (range) in ms", *options.executables],
                ([name, *(spread(cell, 0) for cell in row)] for name, row in results.items()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("benchmark", choices=["pause", "recording"])
    parser.add_argument("executables", nargs="+", type=os.path.abspath)
    parser.add_argument("--etcd", default="/usr/bin", type=os.path.abspath, help="the directory of an etcd")
    parser.add_argument("--rounds", default=5, type=int, help="cut-overs for each executable and route")
    parser.add_argument("--revisions", default=1_000_000, type=int, help="revisions to record")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside and options.benchmark == "pause":
        print(json.dumps(measure_pause(options.inside[1], has_gateway=options.inside[0] == "gateway")))
    elif options.inside:
        measure_recording(options.inside[1], options.revisions)
    elif options.benchmark == "pause":
        compare_pauses(options)
    else:
        for executable in options.executables:
            measure(options, executable, "member")


if __name__ == "__main__":
    main()
