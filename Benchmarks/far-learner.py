#!/usr/bin/python3
"""What a learner in another city costs the writes of its cluster.

One controller runs two clusters of three members. One of them has a learner, on an agent behind a link with 30 ms for
a round trip. A client writes to their leaders in turns of half a second, so both meet the same noise. The script needs
root, and makes its own network namespaces. The link is netem, or a relay of packets if the kernel has none.

The other city has its own disk and processors: the learner gets a directory in memory and the lowest priority.
"""
import argparse
import base64
import collections
import fcntl
import json
import os
import select
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../Tests/Rigs/Verifier"))
from client import Channel, message  # noqa: E402

NEAR, FAR = "10.77.0.1", "10.77.0.2"


def run(*command: str, text: str | None = None) -> str:
    result = subprocess.run(command, input=text, capture_output=True, text=True)
    if result.returncode:
        raise SystemExit(f"{' '.join(command[:4])}: {result.stderr.strip()}")
    return result.stdout


def relay(devices: list[int], delay: float) -> None:
    """Passes each packet of one device to the other one, after the delay."""
    waiting = collections.deque()
    while True:
        pause = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select(devices, [], [], pause)[0]:
            waiting.append((time.monotonic() + delay, devices[device == devices[0]], os.read(device, 65536)))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(*waiting.popleft()[1:])


def link(milliseconds: float) -> tuple[list[str], str]:
    """Makes the other city; returns the words that run a command there, and the kind of the link."""
    holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdout=subprocess.PIPE)
    holder.stdout.readline()
    there = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
    delay = ["root", "netem", "delay", f"{milliseconds / 2}ms"]
    has_netem = not subprocess.run([*there, "/usr/sbin/tc", "qdisc", "add", "dev", "lo", *delay],
                                   capture_output=True).returncode
    devices = []
    if has_netem:
        run(*there, "/usr/sbin/tc", "qdisc", "del", "dev", "lo", "root")
        run("ip", "link", "add", "name", "near", "type", "veth", "peer", "name", "far")
    else:
        for name in b"near", b"far":
            devices.append(os.open("/dev/net/tun", os.O_RDWR))
            fcntl.ioctl(devices[-1], 0x400454CA, struct.pack("16sH", name, 0x1001))  # TUNSETIFF, IFF_TUN | IFF_NO_PI
    run("ip", "link", "set", "dev", "far", "netns", str(holder.pid))
    for place, name, address in ([], "near", NEAR), (there, "far", FAR):
        run(*place, "ip", "link", "set", "dev", "lo", "up")
        run(*place, "ip", "address", "add", f"{address}/24", "dev", name)
        run(*place, "ip", "link", "set", "dev", name, "up")
        if has_netem:
            run(*place, "/usr/sbin/tc", "qdisc", "add", "dev", name, *delay)
    if devices and not os.fork():
        os.nice(19)
        relay(devices, milliseconds / 2000)
    return there, "netem" if has_netem else "a relay"


def round_trip() -> float:
    """The median time in which the other city refuses a connection, in seconds."""
    times = []
    for _ in range(9):
        with socket.socket() as probe:
            start = time.monotonic()
            probe.connect_ex((FAR, 9))
            times.append(time.monotonic() - start)
    return statistics.median(times)


def start_clusters(options: argparse.Namespace, directory: str, there: list[str]) -> None:
    program, log = options.lodestone, open(f"{directory}/log", "w")
    versions = ["--etcd-dir", options.etcd_dir] if options.etcd_dir else []
    os.environ["LODESTONE_KUBECONFIG"] = f"{directory}/near/kubeconfig"
    subprocess.Popen([program, "controller", "--data-dir", f"{directory}/near", "--listen", "0.0.0.0:7420",
                      "--server-name", NEAR, "--member-address", NEAR, *versions], stdout=log, stderr=log)
    run(program, "wait", "--for", "ready", "--timeout", "60s")
    os.mkdir(f"{directory}/memory")
    run("mount", "-t", "tmpfs", "-o", "mode=700", "far", f"{directory}/memory")
    join = run(program, "host", "invite", "far", "--server", f"https://{NEAR}:7420").strip()
    run(*there, "sh", "-c", join.replace("| lodestone ", '| "$0" ') + ' --data-dir "$1"', program,
        f"{directory}/memory/far")
    subprocess.Popen([*there, "nice", "-n", "19", program, "host", "--data-dir", f"{directory}/memory/far", *versions],
                     stdout=log, stderr=log)
    run(program, "wait", "eh/far", "--for", "condition=Ready", "--timeout", "60s")
    for host, city in ("local", "near"), ("far", "far"):
        record = json.loads(run(program, "get", "eh", host, "-o", "json"))
        run(program, "apply", "-f", "-", text=json.dumps({
            "apiVersion": record["apiVersion"], "kind": "EtcdHost", "spec": record.get("spec", {}),
            "metadata": {"name": host, "labels": {"city": city}}}))
        run(program, "wait", f"eh/{host}", "--for", "condition=Ready", "--timeout", "60s")
    for name, more in ("without", {}), ("with", {"learners": {"hostSelector": {"city": "far"}}}):
        run(program, "apply", "-f", "-", text=json.dumps({
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": name},
            "spec": {"version": options.version, "placement": {"hostSelector": {"city": "near"}},
                     "backup": {"enabled": False}, **more}}))
    run(program, "wait", "ec/without", "--for", "condition=Ready", "--timeout", "120s")
    run(program, "wait", "ec/with", "--for", "condition=LearnersReady", "--timeout", "120s")


def status(program: str, name: str) -> dict:
    return json.loads(run(program, "get", "ec", name, "-o", "json"))["status"]


def connect(program: str, name: str) -> Channel:
    """A connection to the leader of a cluster."""
    seen = status(program, name)
    data = json.loads(run(program, "get", "secret", seen["tls"]["clientSecret"], "-o", "json"))["data"]
    files = {"ca": "ca.crt", "cert": "tls.crt", "key": "tls.key"}
    leader = next(member for member in seen["members"] if member["name"] == seen["leader"])
    return Channel(leader["endpoint"], {key: base64.b64decode(data[file]).decode() for key, file in files.items()}, 30)


def write(channel: Channel, seconds: float) -> list[float]:
    """Writes a value of 1 KiB every 5 ms, and returns the time of each write."""
    times, end = [], time.monotonic() + seconds
    while (start := time.monotonic()) < end:
        list(channel.send("KV/Put", message({1: b"bench/%d" % len(times), 2: bytes(1024)}), [], 30, is_stream=False))
        times.append(time.monotonic() - start)
        time.sleep(max(0, start + 0.005 - time.monotonic()))
    return times


def measure(options: argparse.Namespace, directory: str) -> None:
    there, kind = link(options.round_trip)
    start_clusters(options, directory, there)
    channels = {name: connect(options.lodestone, name) for name in ("without", "with")}
    times = {name: [] for name in channels}
    for channel in channels.values():
        write(channel, 1)
    for turn in range(options.seconds):
        for name in sorted(channels, reverse=turn % 2 == 1):
            times[name] += write(channels[name], 0.5)
    learner = status(options.lodestone, "with")["learners"][0]
    print(f"etcd {options.version}, 3 voting members, TLS; {round_trip() * 1000:.1f} ms to the learner through {kind}.")
    print(f"The learner is {learner['phase']} at revision {learner.get('revision')}, and lacks "
          f"{learner.get('lag', {}).get('entries', 'an unknown number of')} raft entries.\n")
    print("| cluster | writes | p50 | p99 |\n|---|--:|--:|--:|")
    cuts = {name: statistics.quantiles(values, n=100) for name, values in times.items()}
    for name, cut in cuts.items():
        print(f"| {name} a learner | {len(times[name])} | {cut[49] * 1000:.2f} ms | {cut[98] * 1000:.2f} ms |")
    print("| with ÷ without | | " + " | ".join(f"{cuts['with'][n] / cuts['without'][n]:.2f}" for n in (49, 98)) + " |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--lodestone", default=".build/release/lodestone", type=os.path.abspath, help="the executable")
    parser.add_argument("--version", default="3.4.23", help="the etcd version")
    parser.add_argument("--etcd-dir", type=os.path.abspath, help="a directory with that version")
    parser.add_argument("--round-trip", default=30, type=float, help="milliseconds to the learner and back")
    parser.add_argument("--seconds", default=70, type=int, help="how long the client writes")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        return measure(options, options.inside)
    with tempfile.TemporaryDirectory(prefix="far-learner-", dir="/var/tmp") as directory:
        # The kernel ends all processes of the namespace together with its first one.
        sys.exit(subprocess.run(["unshare", "--net", "--pid", "--kill-child", "--mount-proc", sys.executable,
                                 *sys.argv, "--inside", directory]).returncode)


if __name__ == "__main__":
    main()
