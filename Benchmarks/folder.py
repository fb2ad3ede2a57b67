#!/usr/bin/python3
"""Times `apply` and `diff` of a folder beside kubectl, and prints one table in Markdown.

Each shape of folder runs at a tenth of its size and at its size. Each program gets a new controller with the default
limits. The run fails if `lodestone` takes more than half the time of kubectl for the folder with many files, or if any
work takes more than 15 times as long at ten times the size.
"""
import argparse
import json
import os
import pathlib
import subprocess
import sys
from collections.abc import Iterable, Iterator

sys.dont_write_bytecode = True
from common import isolated, print_table  # noqa: E402
from scenes.stage import Stage  # noqa: E402

# What grows, and its size for each file of --files.
SHAPES = {"files": 1, "keys of a Secret": 2.5, "labels of a record": 2.5, "bytes of a value": 30}
STEPS = ["first `apply`", "`apply` without a change", "`diff` of a change", "`apply` of a change"]


def mapping(field: str, pairs: Iterable[tuple[str, str]], indent: str = "") -> str:
    return f"{indent}{field}:\n" + "".join(f"{indent}  {key}: {value}\n" for key, value in pairs)


def secret(name: str, data: Iterable[tuple[str, str]], labels: Iterable[tuple[str, str]] = (("app", "shop"),)) -> str:
    return (f"apiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\n"
            + mapping("labels", labels, "  ") + mapping("stringData", data))


def cluster(name: str, edition: str) -> str:
    """A cluster without members and backups, whose work would take the time of the commands."""
    return (f"apiVersion: lodestone.dev/v1alpha1\nkind: EtcdCluster\nmetadata:\n  name: {name}\n"
            f"  labels: {{edition: {edition}}}\nspec:\n  provider: Imported\n  endpoints: ['http://127.0.0.1:1']\n"
            "  paused: true\n  backup: {enabled: false}\n"
            "  inspections: {health: {enabled: false}, consistency: {enabled: false}, checkup: {enabled: false}}\n")


def manifests(shape: str, size: int, edition: str) -> Iterator[str]:
    """Another edition changes every file, and each seventh of many keys or labels."""
    pairs = [(f"k{number}", "same" if number % 7 else edition) for number in range(size)]
    match shape:
        case "files":
            for number in range(size):
                yield cluster(f"c{number}", edition) if number % 2 else secret(f"s{number}", [("a", edition)])
        case "keys of a Secret":
            yield from (secret(f"s{number}", pairs) for number in range(10))
        case "labels of a record":
            yield from (secret(f"s{number}", [("a", "b")], pairs) for number in range(10))
        case "bytes of a value":
            yield from (secret(f"s{number}", [("a", edition + "x" * size)]) for number in range(100))


def play(options: argparse.Namespace, directory: str, program: str, shape: str, size: int) -> None:
    """Prints the seconds of each step as JSON."""
    stage = Stage(options, directory, 0)
    for edition in ("old", "new"):
        os.mkdir(f"{directory}/{edition}")
        for number, text in enumerate(manifests(shape, size, edition)):
            pathlib.Path(f"{directory}/{edition}/{number}.yaml").write_text(text)
    # kubectl stores what it discovers about the server.
    stage.time(f"{program} get secrets")
    seconds = [
        stage.time(f"{program} apply -f old"), stage.time(f"{program} apply -f old"),
        stage.time(["sh", "-c", '"$@"; test $? = 1', "sh", *stage.words(f"{program} diff -f new")]),
        stage.time(f"{program} apply -f new")]
    stage.time("lodestone diff -f new" if program == "lodestone" else "true")
    print(json.dumps(seconds), flush=True)
    # The end of the namespace ends the controller.
    os._exit(0)


def measure(options: argparse.Namespace, program: str, shape: str, size: int) -> list[float]:
    done = isolated(options.executable, options.etcd, json.dumps([program, shape, size]), stdout=subprocess.PIPE)
    if done.returncode:
        sys.exit(f"{program} has failed for {size} {shape}")
    print(f"{program}, {size} {shape}: {done.stdout.decode().strip()}", file=sys.stderr)
    return json.loads(done.stdout)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("executable", type=os.path.abspath)
    parser.add_argument("shapes", nargs="*", help="files, keys, labels or bytes; all if not given")
    parser.add_argument("--etcd", default="/usr/bin", type=os.path.abspath, help="the directory of an etcd")
    parser.add_argument("--kubectl", default="/usr/bin/kubectl", type=os.path.abspath, help="the executable")
    parser.add_argument("--files", default=2000, type=int, help="the larger number of files; the other sizes follow")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    if options.inside:
        play(options, options.inside[1], *json.loads(options.inside[0]))
    names = {shape.split()[0]: shape for shape in SHAPES}
    if unknown := set(options.shapes) - set(names):
        parser.error(f"no shape is named {', '.join(sorted(unknown))}")
    rows, is_slow = [], False
    for shape in (names[name] for name in options.shapes or names):
        size = int(options.files * SHAPES[shape])
        runs = [measure(options, program, shape, count)
                for count in (size // 10, size) for program in ("lodestone", "kubectl")]
        for step, small, small_baseline, large, baseline in zip(STEPS, *runs, strict=True):
            is_slow |= large > 15 * small or shape == "files" and large > baseline / 2
            rows.append([f"{size:,} {shape}", step, f"{large:.2f} s", f"{baseline:.2f} s", f"{large / baseline:.2f}",
                         f"{small / small_baseline:.2f}", f"{large / small:.1f}"])
    print_table(["folder", "work", "time", "kubectl", "ratio", "ratio at a tenth", "growth"], rows, texts=2)
    sys.exit(is_slow)


if __name__ == "__main__":
    main()
