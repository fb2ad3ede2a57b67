# shellcheck shell=bash
# The nights that `lodestone recover` is for. Each story begins and ends with three members and a controller on cp1.
# shellcheck source=Tests/Rigs/Nodes/oracles.sh
. "$(dirname "${BASH_SOURCE[0]}")/oracles.sh"
storage=(--from /mnt/vault --key-file keys.yaml)
login=()
names_the_gone=$'`[^`]*recover[^`]*--gone'

# The one command. Its output is in the file `said`.
try_recover() { # N [OPTION]...
    printf '\n%d s, cp%s$ lodestone recover %s\n' "$SECONDS" "$1" "${*:2}"
    on "$1" lodestone recover "${@:2}" "${login[@]}" --yes </dev/null 2>&1 | tee said
}

# It ends only when the member serves.
recover() {
    try_recover "$@"
    ctl "$1" get any --command-timeout 30s
}

settings() { (cd "cp$1" && find etc/kubernetes etc/systemd/system etc/etcd.env -type f -exec cksum {} + 2>&1 | sort) || true; }

refuses() { # PATTERN N [OPTION]...
    local code=0 before
    before=$(settings "$2")
    try_recover "${@:2}" || code=$?
    equal "the exit code" "$code" 1
    shows "$1" cat said
    equal "the files of the node" "$(settings "$2")" "$before"
}

lead() {
    local n
    for n in "${!first_process[@]}"; do ctl "$n" move-leader "$(printf %x "$(status "$1" MemberID)")" && return; done
}

# As after the steps of kubeadm's installation, the kubelet is enabled, and fails until it has its files.
erase() { # N [ADDRESS]
    new_machine "$1" "${2:-${address[$1]}}"
    on "$1" systemctl enable --now kubelet
    install_programs "$1"
}

damage_data() {
    damage="damaged after $SECONDS s."
    printf "$damage%.0s" {1..1000} | dd of="cp$1$data/member/snap/db" conv=notrunc status=none
}

break_data() {
    power_off "$1"
    damage_data "$1"
    power_on "$1"
}

keeps_damaged_data() { grep -rqF "$damage" "cp$1"/{srv,var/lib}; }

restore_controller() {
    install_controller
    on 1 systemctl stop lodestone
    on 1 lodestone controller restore "${storage[@]}" --data-dir /var/lib/lodestone --replace
    on 1 systemctl start lodestone
    on 1 lodestone wait --for ready
    recover 1 prod --here
    on 1 lodestone annotate ec prod lodestone.dev/unconfirmed-
}

story_broken_member() {
    undisturbed 1 3 recover 3
    shows '[Nn]othing is wrong' cat said
    break_data 3
    undisturbed 1 2 recover 3
    keeps_damaged_data 3
    equal "the steps that are left" "$(grep '^[0-9]*\. ' said)" ''
}

story_broken_leader() {
    eventually lead 2
    start_writer 2
    break_data 2
    stop_writer
    undisturbed 1 3 recover 2 prod --here
    keeps_damaged_data 2
}

# kubeadm's first manifest names no other member, so etcd starts a cluster of its own, which has the same ID.
# It takes a write before it hears from the others.
story_wiped_first_member() {
    local pid pki=/etc/kubernetes/pki/etcd
    eventually lead 1
    unplug 1
    pid=$(on 1 pgrep -x etcd)
    on 1 sh -c "kill -s STOP $pid && rm -r $data/member && kill -s KILL $pid"
    eventually test -e "cp1$data/member/snap/db"
    [ "$layout" != kubeadm ] || eventually on 1 "$programs/etcdctl" --endpoints https://127.0.0.1:2379 \
        --cacert $pki/ca.crt --cert $pki/peer.crt --key $pki/peer.key put /stray value
    plug_in 1
    if [ "$layout" = kubeadm ]; then
        refuses 'does not accept the loss' 1
        undisturbed 2 3 recover 1 --replace
    else
        undisturbed 2 3 recover 1
    fi
    equal "the key of the empty cluster" "$(ctl 1 get /stray)" ''
}

story_erased_node() {
    erase 2
    undisturbed 1 3 recover 2 prod "${storage[@]}"
}

# If a node of Kubespray was never linked, only its former address shows which member it had.
recover_moved() {
    local name=()
    [ "$layout" = kubeadm ] || [ "${#controller_options[@]}" != 0 ] || name=(--member "$(member "$1")")
    recover "$1" prod "${storage[@]}" "${name[@]}"
}

story_erased_node_at_new_address() {
    erase 2 10.0.0.32
    undisturbed 1 3 recover_moved 2
}

story_erased_controller_node() {
    erase 1
    undisturbed 2 3 recover 1 prod "${storage[@]}"
    restore_controller
}

# With two members left, each acknowledged write is on both disks, and in no change log. The survivor loses its power
# too, so its last writes are only in its write-ahead log, which does not yet call the very last one committed.
story_two_nodes_lost() {
    power_off 1
    eventually lead 3
    start_writer 3
    power_off 3 2
    stop_writer
    power_on 2
    refuses "$names_the_gone" 2 prod "${storage[@]}"
    recover 2 prod "${storage[@]}" --gone "$(member 1),$(member 3)"
    has_all_writes 2
    erase 1
    undisturbed 2 2 recover 1 prod "${storage[@]}"
    erase 3
    undisturbed 1 2 recover 3 prod "${storage[@]}"
    restore_controller
}

# The survivor was off while the others wrote, so the storage is newer than its disk.
story_survivor_is_behind() {
    power_off 3
    write_at 1
    eventually is_logged
    erase 1
    erase 2
    power_on 3
    recover 3 prod "${storage[@]}" --gone "$(member 1),$(member 2)"
    recover 1 prod "${storage[@]}"
    recover 2 prod "${storage[@]}"
    restore_controller
}

# Moves the data of each member to a mount point, which cannot be renamed.
story_own_disk() {
    local n
    power_off 1 2 3
    for n in 1 2 3; do
        mount --mkdir -t tmpfs -o mode=700 none "cp$n/srv/etcd"
        mv "cp$n$data/member" "cp$n/srv/etcd/"
        grep -rlE "(path: |DATA_DIR=)$data" "cp$n/etc" | xargs sed -Ei "s,(path: |DATA_DIR=)$data,\1/srv/etcd,"
        power_on "$n"
    done
    data=/srv/etcd
    check_members
    break_data 3
    undisturbed 1 2 recover 3
    keeps_damaged_data 3
    lose_data_of_two
    recover 1 prod --here --gone "$(others 1)"
    recover 2
    recover 3
    [ -z "$(find cp?/var/lib -path '*/etcd/member')" ]
}

others() { for n in 1 2 3; do [ "$n" = "$1" ] || member "$n"; done | paste -sd ,; }

lose_data_of_two() {
    write_at 1
    break_data 2
    break_data 3
}

lose_all() { # [START OF THE NEW ADDRESSES]
    local n
    write_at 1
    eventually is_logged
    power_off 1 2 3
    for n in 1 2 3; do erase "$n" "${1:+$1$n}"; done
    # At a new address, the former machine of this member could still run too.
    recover 1 prod "${storage[@]}" --gone "$(others 1)${1:+,$(member 1)}"
    for n in 2 3; do
        if [ "$#" = 0 ]; then recover "$n" prod "${storage[@]}"; else recover_moved "$n"; fi
    done
    restore_controller
}

story_all_lost() { lose_all; }
story_all_lost_at_new_addresses() { lose_all 10.0.0.2; }

# Until this story, the controller listens on loopback, and the storage has only the files of cp1.
story_link_nodes() {
    controller_options=(--listen 0.0.0.0:7420)
    install_controller
    on 1 lodestone import prod --kubeadm >import.log
    paste_invitations import.log
    await_files
}

paste_invitations() { # OUTPUT-OF-THE-IMPORT
    local n command
    for n in 2 3; do
        command=$(grep "node join .*--member $(member "$n") " "$1")
        on "$n" sh -c "$command"
    done
}

# The timers run, and a backup gets what they have sent.
await_files() {
    local n
    write_at 1
    for n in 1 2 3; do elapse_timer "$n"; done
    eventually shows 'done +NodeFiles' on 1 lodestone advise prod
}

renew_certificates() {
    if [ "$layout" = kubeadm ]; then kubeadm "$1" certs renew all; else kubespray_certificates "$1"; fi
}

upgrade_etcd() {
    power_off "$1"
    install_programs "$1"
    [ "$layout" != kubeadm ] || sed -i "s|/etcd:.*|/etcd:$version-0|" "cp$1/etc/kubernetes/manifests/etcd.yaml"
    power_on "$1"
    eventually ctl "$1" get any
}

client_certificate() {
    if [ "$layout" = kubeadm ]; then echo "cp$1/etc/kubernetes/pki/apiserver-etcd-client.crt"; else echo "cp$1$ssl/node-cp$1.pem"; fi
}

certificates() { for n in 1 2 3; do cksum "$(client_certificate "$n")"; done; }
has_expired() { ! openssl x509 -checkend 0 -in "$1"; }
has_backup_after() { [ "$(record '{.status.backup.revision}')" -ge "$1" ]; }

# The certificate of the import expires, and etcd gets NODES_NEXT_ETCD. Only the timers report it to Lodestone.
story_all_lost_a_year_later() {
    local n before
    story_link_nodes
    validity=90 renew_certificates 1
    cp "$(client_certificate 1)" expiring.crt
    on 1 lodestone import prod --kubeadm >import.log || equal "the exit code of the import" "$?" 3
    for n in 1 2 3; do renew_certificates "$n"; done
    await_files
    eventually has_expired expiring.crt
    before=$version
    use_etcd "${NODES_NEXT_ETCD:?}"
    [ "$version" != "$before" ]
    for n in 1 2 3; do upgrade_etcd "$n"; done
    check_all
    before=$(certificates)
    await_files
    [ "$layout" != kubeadm ] || eventually has_backup_after "$(last_revision)"
    lose_all
    equal "the certificates" "$(certificates)" "$before"
}

# Two members that were called gone return with their data. Together they are a majority of the former cluster.
story_nodes_return() {
    local n
    story_link_nodes
    power_off 2 3
    recover 1 prod --here --gone "$(others 1)"
    for n in 2 3; do undisturbed 1 1 come_back "$n"; done
    eventually ctl 3 get any
    for n in 2 3; do undisturbed 1 1 leave_former_cluster "$n"; done
}

# If an API server has written to the former cluster since its return, the command must ask before it drops that.
leave_former_cluster() {
    local code=0
    try_recover "$1" prod "${storage[@]}" || code=$?
    if [ "$code" -ne 0 ]; then
        shows 'are two histories|does not accept the loss of [0-9]+ write' cat said
        try_recover "$1" prod "${storage[@]}" --join "https://${address[1]}:2379"
    fi
    ctl "$1" get any --command-timeout 30s
}

come_back() {
    power_on "$1"
    eventually on "$1" bash -c ": </dev/tcp/${address[$1]}/2380"
    # The service of the timer may fail here; only the report counts.
    elapse_timer "$1" || true
    eventually is_reported "$1"
}

is_reported() { [[ $(on 1 lodestone report prod) =~ (WARNING|CRITICAL)[^$'\n']*($(member "$1")|${address[$1]}) ]]; }

# To the node that is cut off, the others are silent; only the storage shows that they still write.
story_partition() {
    unplug 3
    undisturbed 1 2 refuses "$names_the_gone" 3
    undisturbed 1 2 refuses 'still' 3 prod "${storage[@]}" --gone "$(others 3)"
    plug_in 3
}

story_users() {
    local name
    ctl 1 role add root
    # kube-apiserver is the user that its certificate names.
    for name in root kube-apiserver-etcd-client etcd-node-cp{1,2,3}; do
        ctl 1 user add "$name:only-for-this-test"
        ctl 1 user grant-role "$name" root
    done
    ctl 1 auth enable
    printf only-for-this-test >mnt/password
    login=(--user root --password-file /mnt/password)
    on 1 lodestone import prod --kubeadm "${login[@]}" >import.log
    break_data 3
    undisturbed 1 2 recover 3
    lose_data_of_two
    recover 1 prod --here --gone "$(others 1)"
    recover 2
    recover 3
    shows 'authentication failed' eval '! ctl 3 --user root:wrong get any'
}

# Reads the ID of a process and its output, and kills it a time after the last line of its plan.
kill_after_plan() { # N SECONDS
    local pid
    read -r pid
    sed -u '/^Storage/q'
    timeout "$2" cat || on "$1" kill -s KILL "$pid" || echo "it has just ended"
    cat
}

# Kills the command ever later, until it ends by itself.
recover_with_kills() { # N [OPTION]...
    local delay=0 code=137 kills=-1
    while [ "$code" = 137 ] && [ "$delay" -lt 180000 ]; do
        delay=$((delay * 3 / 2 + 1 + RANDOM % 1500)) code=0 kills=$((kills + 1))
        printf '\ncp%s, killed %d ms after its plan:\n' "$1" "$delay"
        on "$1" sh -c 'echo $$ && exec "$@"' - lodestone recover "${@:2}" "${login[@]}" --yes 2>&1 |
            kill_after_plan "$1" "${delay}e-3" || code=$?
    done
    equal "the exit code" "$code" 0
    [ "$kills" -gt 0 ]
}

story_killed_command() {
    break_data 3
    undisturbed 1 2 recover_with_kills 3
    keeps_damaged_data 3
    write_at 1
    erase 2
    break_data 3
    recover_with_kills 1 prod --here "${storage[@]}" --gone "$(others 1)"
    # The first backup of the new cluster no longer lists this member, and the node has no saved files.
    undisturbed 1 1 recover_with_kills 2 prod "${storage[@]}" --member "$(member 2)"
    undisturbed 1 2 recover_with_kills 3
}
