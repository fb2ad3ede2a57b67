#!/usr/bin/env bash
# Measures `lodestone recover --here` beside the same repair by hand, and prints a table in Markdown.
#
#   sudo Benchmarks/repair.sh EXECUTABLE EMPTY-DIRECTORY [MiB OF THE DATABASE] [ROUNDS]
#
# Three members with TLS are services on the machines of Tests/Rigs/Nodes. Their disks are in memory, where they need
# about six times the size of the database.
set -Eeuo pipefail
export NODES_LAYOUT=kubespray
# shellcheck source=Tests/Rigs/Nodes/cause-stories.sh
. "$(dirname "$0")/../Tests/Rigs/Nodes/cause-stories.sh"
[ "$#" -ge 2 ] || { sed -n '2,4s/^# \?//p' "$0" && exit 2; }
isolate "$@"
size=${3:-2048} rounds=${4:-3}

# Random values of 1 KiB, until the database has the size.
fill() {
    PYTHONPATH=$project/Tests/Rigs/Monkey python3 -B - "https://${address[1]}:2379" "$size" <<'END'
import itertools, os, sys
from etcd import Etcd, encode

with Etcd(sys.argv[1], 'client', timeout=60) as etcd:
    for batch in itertools.count():
        if os.path.getsize('cp1/var/lib/etcd/member/snap/db') >= int(sys.argv[2]) << 20:
            break
        puts = (encode((1, f'/keys/{batch:06}/{key:03}'.encode()), (2, os.urandom(1024))) for key in range(128))
        etcd.call('KV/Txn', *((2, encode((2, put))) for put in puts))
END
}

# Appends the name, the seconds and the peak memory in KiB of a command on a machine to the file `figures`.
measure() { # NAME N COMMAND...
    on "$2" python3 -c 'import os, subprocess, sys, time
start = time.monotonic()
_, status, usage = os.wait4(subprocess.Popen(sys.argv[2:], stdin=subprocess.DEVNULL, stdout=2).pid, 0)
print(sys.argv[1], time.monotonic() - start, usage.ru_maxrss, sep="|")
sys.exit(bool(status))' "$1" "${@:3}" >>figures 2>said || { cat said && false; }
    rm -rf "cp$2$data"/member.before-*
}

by_hand() {
    local start=$EPOCHREALTIME
    eventually ctl 1 member remove "$(member_id 3)"
    eventually ctl 1 member add "$(member 3)" --learner --peer-urls "https://${address[3]}:2380"
    set_flag 3 initial-cluster-state existing
    on 3 systemctl start --no-block etcd
    eventually ctl 1 member promote "$(ctl 1 member list | grep "${address[3]}:2380" | cut -d , -f 1)"
    eventually ctl 3 get any
    awk -v start="$start" -v end="$EPOCHREALTIME" 'BEGIN { print "by hand, with etcdctl|" end - start "|0" }' >>figures
}

# etcd changes its members only when all have been connected for five seconds.
stop_third() {
    sleep 6
    on 3 systemctl stop etcd
}

start_site "$1" "$2"
mount -o remount,size=$((size * 7 + 2048))m "$scratch"
start_cluster 3
for n in 1 2 3; do
    set_flag "$n" quota-backend-bytes $((size << 21))
    set_flag "$n" snapshot-count 100
    on "$n" systemctl restart etcd
    eventually ctl "$n" get any
done
fill
for _ in $(seq "$rounds"); do
    stop_third && rm -r "cp3$data/member" && by_hand
    stop_third && rm -r "cp3$data/member" && measure "an erased member" 3 lodestone recover --yes
    stop_third && measure "a member with data, which is compared" 3 lodestone recover --replace --yes
done
protect --drill=false --timeout 20m >import.log 2>&1
power_off 2 3
rm -r cp{2,3}"$data/member"
measure "a new cluster, whose disk is compared with the backup" 1 lodestone recover prod --here --gone "$(others 1)" --yes

python3 - "$size" <<'END'
import collections, statistics, sys

rows = collections.defaultdict(list)
for name, seconds, memory in (line.split('|') for line in open('figures')):
    rows[name].append((float(seconds), int(memory)))
print(f'| {sys.argv[1]} MiB | time | ratio of times | memory |\n|---|--:|--:|--:|')
for name, runs in rows.items():
    ratios = [ours / theirs for (ours, _), (theirs, _) in zip(runs, next(iter(rows.values())))]
    memory = max(memory for _, memory in runs) >> 10
    print(f'| {name} | {statistics.median(seconds for seconds, _ in runs):.1f} s | {statistics.median(ratios):.2f} '
          f'({min(ratios):.2f}-{max(ratios):.2f}) | {f"{memory} MiB" if memory else ""} |')
END
