# shellcheck shell=bash
# The nights in which a repair could lose writes. Each story types the commands as they are printed.
# shellcheck source=Tests/Rigs/Nodes/cause-stories.sh
. "$(dirname "${BASH_SOURCE[0]}")/cause-stories.sh"

# The command in a line of the last output.
printed() { grep -oP -- "$1"'.*?\x60\K[^\x60]+' said | head -n 1 | grep .; }

# Types a printed `lodestone recover`, and answers its question at a terminal.
type_printed() { # N PATTERN
    local command
    command=$(printed "$2")
    printf '\n%d s, cp%s$ %s\n' "$SECONDS" "$1" "$command"
    echo yes | on "$1" NO_COLOR=1 script --quiet --return --command "$command" /dev/null | tr -d '\r' | tee said
    ctl "$1" get any --command-timeout 30s
}

# The plan is all up to the question. It begins with the loss, and fits on a screen of 80 by 24 characters.
fits_one_screen() {
    sed -n '/^Loss/,/Continue?/p' said | fold -w 80 >screen
    [ -s screen ] && [ "$(wc -l <screen)" -le 24 ]
}

put_keys() { # N PREFIX COUNT
    local number
    for number in $(seq "$3"); do eventually ctl "$1" put "$2$number" "value $number"; done
}

count_keys() { ctl "$1" get --prefix "$2" --keys-only | grep -c . || true; }

# As Kubernetes does all day: the same keys are written again and again, and the history is compacted.
churn() { # N
    local round
    for round in 1 2 3; do
        put_keys "$1" /leases/ 3
        ctl "$1" compact --physical "$(status "$1" Revision)" >/dev/null
    done
    echo "$round compactions"
}

# The story counts each write, and an API server would add its own.
before_forced_apart() { api_servers=(); }

# cp1 returns as the only member, with the same cluster ID, and passes the revision of the others.
story_forced_apart() {
    power_off 1
    put_keys 2 /orders/ 5
    power_off 2 3
    set_flag 1 force-new-cluster true
    power_on 1
    put_keys 1 /later/ 20
    cure 1 FlagsDangerous
    power_on 2
    power_on 3
    refuses 'two histories' 2 prod "${storage[@]}"
    shows 'only here +20 writes[^0-9]+[0-9]+ +5 writes' cat said
    type_printed 2 'for the cluster of'
    shows 'Loss.* 5 writes' cat said
    fits_one_screen
    equal "the keys of the other history" "$(count_keys 1 /orders/)" 0
    get_back 2
    equal "the keys that are back" "$(count_keys 1 /orders/)" 5
    recover 3 --join "https://${address[1]}:2379"
    on 1 lodestone recover prod --here --join "https://${address[1]}:2379" --yes
}

# The change log has the other history, under the same cluster ID. No restore may take it after the choice.
story_forced_behind_the_log() {
    on 1 systemctl stop "$([ "$layout" = kubeadm ] && echo kubelet || echo etcd)"
    [ "$layout" != kubeadm ] || on 1 kill -s KILL "$(on 1 pgrep -x etcd)"
    put_keys 2 /given-up/ 20
    eventually has_followed $(($(status 2 Revision) - 1))
    power_off 2 3
    set_flag 1 force-new-cluster true
    power_off 1
    power_on 1
    put_keys 1 /chosen/ 3
    recover 1 prod --here --keep-data
    eventually exports /chosen/3
    equal "keys of the other history in the newest state" "$(grep -cF /given-up/ cp1/srv/newest.db)" 0
    rm cp1/srv/newest.db
    for n in 2 3; do
        power_on "$n"
        recover "$n" --join "https://${address[1]}:2379"
    done
}

exports() { # KEY
    rm -f cp1/srv/newest.db
    on 1 lodestone snapshot export ec/prod --latest /srv/newest.db && grep -qF "$1" cp1/srv/newest.db
}

# Runs the printed `lodestone restore keys` on a node, with the kubeconfig of the controller.
get_back() { # N
    local command
    command=$(printed 'To get them back')
    cp -a "cp$1$(grep -oP -- '--from-file \K\S+' <<<"$command")" mnt/former
    on 1 bash -c "$(sed -E 's,--from-file \S+,--from-file /mnt/former,' <<<"$command") --yes"
    rm -r mnt/former
}

has_followed() { [ "$(record '{.status.backup.log.revision}')" -gt "$1" ]; }

# cp1 has the controller. It is cut off and wrongly becomes a new cluster, which the backups follow.
split_off_first_node() {
    local n
    for n in 2 3; do on 1 ip neighbour replace "${address[n]}" lladdr 02:00:00:00:00:ff dev eth0; done
    recover 1 prod --here --gone "$(others 1)"
    put_keys 1 /minority/ 3
    eventually has_followed $(($(status 1 Revision) - 1))
    # After this sync, the node's link no longer names the other members.
    elapse_timer 1
    write_at 2 3
    for n in 2 3; do on 1 ip neighbour delete "${address[n]}" dev eth0; done
}

# The person chooses the majority. Later two nodes are lost, and the abandoned backups have the higher revision.
story_healed_partition() {
    split_off_first_node
    undisturbed 2 3 refuses 'two histories' 2 prod "${storage[@]}"
    undisturbed 2 3 refuses 'two histories' 1 prod --here
    undisturbed 2 3 type_printed 1 "for the cluster of $(member 2)"
    fits_one_screen
    check_all
    power_off 1 3
    recover 2 prod "${storage[@]}" --gone "$(others 2)"
    has_all_writes 2
    equal "the keys of the abandoned cluster" "$(count_keys 2 /minority/)" 0
    for n in 1 3; do
        power_on "$n"
        recover "$n" prod "${storage[@]}"
    done
}

# A start needs little room, and a new member much.
story_little_room() {
    local before
    before=$(member_id 3)
    power_off 3
    mv "cp3$data/member" .
    mount -t tmpfs -o size=300m,mode=700 none "cp3$data"
    mv member "cp3$data/"
    power_on 3
    eventually ctl 3 get any
    cat /dev/zero >"cp3$data/other" 2>/dev/null || true
    truncate -s -70M "cp3$data/other"
    undisturbed 1 2 refuses 'free' 3 --replace
    equal "the ID of the member" "$(member_id 3)" "$before"
    power_off 3
    mv "cp3$data/member" .
    umount "cp3$data"
    mv member "cp3$data/"
    power_on 3
}

# etcd ends without a word, so only the trial of etcd finds it.
story_unknown_cause() {
    local before
    before=$(member_id 3)
    power_off 3
    set_flag 3 auth-token unknown
    set_flag 3 log-outputs /dev/null
    power_on 3
    if try_recover 3 --replace; then false; fi
    shows 'members of cluster [0-9a-f]+ are unchanged' cat said
    equal "the ID of the member" "$(member_id 3)" "$before"
    set_flag 3 auth-token simple
    set_flag 3 log-outputs stderr
    recover 3
    equal "the ID of the member" "$(member_id 3)" "$before"
}

# A fourth voter never starts, so two survivors have no majority.
story_two_administrators() {
    local n other clusters=() runs=()
    eventually ctl 1 member add other --peer-urls https://10.0.0.19:2380
    other=$(ctl 1 member list | grep unstarted | cut -d , -f 1)
    power_off 3
    for n in 1 2; do
        on "$n" lodestone recover --gone "$other,$(member 3)" --yes </dev/null >"said$n" 2>&1 &
        runs[n]=$!
    done
    # The later command refuses, or joins the cluster that the other one has started meanwhile.
    for n in 1 2; do
        if wait "${runs[n]}" && ! grep -q '^starting .* as a learner' "said$n"; then clusters+=("$n"); fi
    done
    tail -n 99 said1 said2
    equal "the number of new clusters" "${#clusters[@]}" 1
    recover $((3 - clusters[0]))
    power_on 3
    recover 3
}

# Each night still takes one command on each affected node, although compactions hide most of the history.
story_day_of_compactions() {
    churn 1
    power_off 3
    churn 1
    damage_data 3
    power_on 3
    undisturbed 1 2 recover 3
    churn 1
    power_off 2
    churn 1
    power_off 3
    recover 1 prod --here --gone "$(others 1)"
    churn 1
    for n in 2 3; do
        power_on "$n"
        recover "$n" prod "${storage[@]}"
    done
}
