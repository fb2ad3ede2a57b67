#!/usr/bin/env python3
"""Measures a directory in turns with `lodestone check disk` and with fio, and prints a table in Markdown.

Usage: Benchmarks/disk.py LODESTONE DIRECTORY [ROUNDS]
"""
import json
import statistics
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from common import print_table, spread  # noqa: E402

SECONDS = 3
ROWS = ["median of syncs, ms", "p99 of syncs, ms", "synced writes a second", "throughput, MB/s"]


def run(*command):
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)


def lodestone(program, directory):
    result = run(program, "check", "disk", directory, f"--duration={SECONDS}s", "--fail-on=never", "-o", "json")
    log = result["log"]
    return [log["medianSeconds"] * 1e3, log["p99Seconds"] * 1e3, log["writesPerSecond"],
            result["throughput"]["bytesPerSecond"] / 1e6]


def fio(directory):
    def job(*options):
        with tempfile.TemporaryDirectory(dir=directory) as place:
            return run("fio", "--name=etcd", "--rw=write", "--ioengine=sync", f"--directory={place}",
                       f"--runtime={SECONDS}", "--output-format=json", *options)["jobs"][0]

    # The job that etcd's hardware guide refers to.
    log = job("--fdatasync=1", "--size=22m", "--bs=2300")
    bulk = job("--fdatasync=8", "--size=256m", "--bs=1m", "--fallocate=none", "--end_fsync=1")
    syncs = log["sync"]["lat_ns"]["percentile"]
    return [syncs["50.000000"] / 1e6, syncs["99.000000"] / 1e6, log["write"]["iops"], bulk["write"]["bw_bytes"] / 1e6]


def main(program, directory, rounds="7"):
    pairs = [(lodestone(program, directory), fio(directory)) for _ in range(int(rounds))]
    rows = []
    for index, name in enumerate(ROWS):
        ours, theirs = ([pair[side][index] for pair in pairs] for side in (0, 1))
        ratios = [one / other for one, other in zip(ours, theirs)]
        rows.append([name, f"{statistics.median(ours):.2f}", f"{statistics.median(theirs):.2f}", spread(ratios, 2)])
    print_table(["figure", "Lodestone", "fio", "ratio"], rows)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
