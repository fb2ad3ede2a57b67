"""What the benchmarks in Python share. Importing it makes the modules of Tests/Rigs/Monkey importable."""
import os
import pathlib
import re
import statistics
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../Tests/Rigs/Monkey"))
from etcd import Etcd, call_headers, encode, frame  # noqa: E402


def isolated(executable: str, etcd: str, inside: str, **streams) -> subprocess.CompletedProcess:
    """Runs this script again with "--inside INSIDE DIRECTORY", in a network and with processes of its own.

    The kernel ends all processes of the namespace together with its first one.
    """
    with tempfile.TemporaryDirectory(prefix="bench-", dir="/var/tmp") as directory:
        os.mkdir(f"{directory}/etcd")
        said = subprocess.run([f"{etcd}/etcd", "--version"], capture_output=True, text=True, check=True).stdout
        os.symlink(etcd, f"{directory}/etcd/{said.split()[2]}")
        return subprocess.run(
            ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net", "--pid", "--kill-child",
             "--mount-proc", sys.executable, *sys.argv, "--inside", inside, directory],
            env=os.environ | {"LODESTONE": executable, "ETCD_DIR": f"{directory}/etcd"}, **streams)


def put_batch(etcd: Etcd, pairs: Sequence[tuple[bytes, bytes]]) -> None:
    """Sends many calls before it reads their answers; each makes one revision, and must fit into one frame."""
    block, frames, answered = call_headers("KV/Put", etcd.authority), [], 0
    for key, value in pairs:
        request = encode((1, key), (2, value))
        etcd.stream += 2
        message = struct.pack(">BI", 0, len(request)) + request
        frames += [frame(1, 4, etcd.stream, block), frame(0, 1, etcd.stream, message)]
    etcd.socket.sendall(b"".join(frames))
    while answered < len(pairs):
        kind, flags, _, _ = etcd.next_frame()
        answered += kind == 3 or kind == 1 and flags & 1


def mebibytes(pid: int, field: str) -> float:
    """A figure of /proc/PID/status, such as VmHWM for the peak memory."""
    return int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def spread(values: Sequence[float], digits: int) -> str:
    """The median and the range."""
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"


def print_table(head: Sequence[str], rows: Iterable[Sequence[str]], texts: int = 1) -> None:
    """Prints Markdown; the columns after the first `texts` have figures."""
    print(f"| {' | '.join(head)} |\n|{'---|' * texts}{'--:|' * (len(head) - texts)}")
    for row in rows:
        print(f"| {' | '.join(row)} |")
