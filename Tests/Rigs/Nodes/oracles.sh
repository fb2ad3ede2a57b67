# shellcheck shell=bash
# The clients of the cluster, and what must be true after each story. The file `acknowledged` has the lines of writer.py.
# shellcheck source=Tests/Rigs/Nodes/cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

equal() { [ "$2" = "$3" ] || { echo "$1: \"$2\" instead of \"$3\"" && return 1; }; }
status() { ctl "$1" endpoint status -w fields | sed -n "s/^\"$2\" : //p"; } # N FIELD
record() { on 1 lodestone get ec prod -o "jsonpath=$1"; }

has_written() { [ "$(wc -l <acknowledged)" -ge "$1" ]; }
await_writes() { eventually has_written $(($(wc -l <acknowledged) + 5)); }
last_revision() { tail -n 1 acknowledged | cut -d ' ' -f 2; }

start_writer() { # N...
    local n urls=()
    for n; do urls+=("https://${address[n]}:2379"); done
    touch acknowledged
    PYTHONPATH=$project/Tests/Rigs/Monkey python3 -B "$rig/writer.py" client "${urls[@]}" >>acknowledged 2>writer.log &
    writer=$!
    await_writes
}

stop_writer() {
    kill "$writer"
    wait "$writer" || true
}

write_at() { start_writer "$@" && stop_writer; }

has_all_writes() {
    ctl "$1" get --prefix /written/ -w json |
        jq -r '.kvs[]? | select(.key == .value) | "\(.key | @base64d) \(.mod_revision)"' >found
    equal "the writes that cp$1 has lost" "$(cut -d ' ' -f 1,2 acknowledged | grep -vxFf found)" ''
}

identity() { # N...
    local n
    for n; do on "$n" pgrep -x etcd && status "$n" ClusterID || return 1; done
}

# Runs a command while a client writes at two members. These must stay as they are, and pause only for an election.
undisturbed() { # N N COMMAND...
    local before first
    start_writer "$1" "$2"
    before=$(identity "$1" "$2") first=$(wc -l <acknowledged)
    "${@:3}"
    await_writes
    stop_writer
    equal "processes and cluster of the healthy members" "$(identity "$1" "$2")" "$before"
    equal "long pauses of the client, in seconds" \
        "$(awk -v first="$first" 'NR > first && $3 - last > 30 { print $3 - last } { last = $3 }' acknowledged)" ''
}

check_members() {
    local n
    for n in 1 2 3; do eventually ctl "$n" get any; done
    equal members "$(ctl 1 member list | awk -F ', ' '{ print $3 "=" $4 ($6 == "true" ? " learner" : "") }' | sort |
        paste -sd ,)" "$(peers 3)"
    write_at 1
    for n in 1 2 3; do
        has_all_writes "$n"
        equal "the version of cp$n" "$(status "$n" Version)" "\"$version\""
        [ -s "cp$n$data/member/snap/db" ]
    done
    # No revision has gone back.
    sort --check --unique -k 2,2n acknowledged
}

is_logged() { [ "$(record '{.status.backup.log.revision}')" -ge "$(last_revision)" ]; }

# No command asks for a backup: the storage must get the last write by itself.
check_controller() {
    eventually shows "^$(printf %x "$(status 1 ClusterID)") Running 3$" \
        record '{.status.clusterID} {.status.phase} {.status.readyMembers}'
    eventually is_logged
    on 1 lodestone snapshot export ec/prod --latest /srv/newest.db >export.log 2>&1
    grep -qF "$(tail -n 1 acknowledged | cut -d ' ' -f 1)" cp1/srv/newest.db
    rm cp1/srv/newest.db
}

fill_kubernetes() {
    local n
    for n in "${api_servers[@]}"; do kubectl "$n" create secret generic "of-cp$n" --from-literal password=secret; done
}

# Kubernetes decrypts its Secret, writes, shows that write from its cache, and accepts the kubelet.
check_kubernetes() {
    local n mark=at-$SECONDS
    for n in "${api_servers[@]}"; do
        eventually shows c2VjcmV0 kubectl "$n" get secret "of-cp$n" -o yaml
        eventually kubectl "$n" label --overwrite secret "of-cp$n" "mark=$mark"
        eventually shows "\"$mark\"" kubectl "$n" get --raw '/api/v1/secrets?resourceVersion=0'
        eventually shows "system:node:cp$n" on "$n" kubectl --kubeconfig /etc/kubernetes/kubelet.conf auth whoami
    done
}

check_all() {
    check_members
    check_kubernetes
    [ "$layout" = systemd ] || check_controller
}
