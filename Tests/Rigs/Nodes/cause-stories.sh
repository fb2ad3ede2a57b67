# shellcheck shell=bash
# The causes that `lodestone check` distinguishes. Each story provokes one on cp3, and types its remedy as it is printed.
# shellcheck source=Tests/Rigs/Nodes/kubeadm-stories.sh
. "$(dirname "${BASH_SOURCE[0]}")/kubeadm-stories.sh"

diagnose() { on "$1" lodestone check --only health --timeout 9s -o json "${login[@]}" >checked 2>check.log; }

# Its remedy is then in the file `remedy`.
names_cause() { # N CODE
    diagnose "$1" && echo "check has exited with 0" && return 1
    jq -er --arg code "$2" 'first(.node.findings[] | select(.code == $code)) | .remedy' checked >remedy || { cat checked && false; }
}

is_sound() { diagnose "$1" && jq -e '.node.verdict == "Healthy"' checked; }

# Types the commands of the remedy that match a pattern; a person chooses among the others.
follow_remedy() { # N CODE [PATTERN]
    local command commands
    eventually names_cause "$1" "$2"
    printf '\n%d s, cp%s, %s: %s\n' "$SECONDS" "$1" "$2" "$(cat remedy)"
    mapfile -t commands < <(grep -oP '\x60[^\x60 ][^\x60]*\x60' remedy | tr -d '`' | grep -E -- "${3:-.}")
    [ "${#commands[@]}" -gt 0 ]
    for command in "${commands[@]}"; do on "$1" bash -c "${command/lodestone recover/lodestone recover --yes}" </dev/null; done
}

# The same for a cause whose remedy must keep the member and its data.
cure() { # N CODE [PATTERN]
    local before
    before=$(member_id "$1")
    follow_remedy "$@"
    eventually is_sound "$1"
    equal "the ID of the member" "$(member_id "$1")" "$before"
}

member_id() { ctl 1 member list | grep ", $(member "$1")," | cut -d , -f 1; }

set_flag() { # N NAME VALUE
    local variable=ETCD_${2^^}
    if [ "$layout" = kubeadm ]; then
        sed -i "/- --$2=/d; s|^\( *\)- --data-dir=.*|&\n\1- --$2=$3|" "cp$1/etc/kubernetes/manifests/etcd.yaml"
    else
        sed -i "/^${variable//-/_}=/d" "cp$1/etc/etcd.env"
        echo "${variable//-/_}=$3" >>"cp$1/etc/etcd.env"
    fi
}

# Each batch has 300 kB. Large values would leave many free pages, which a defragmentation gives back.
put_large() { # N BATCHES
    local batch value
    value=$(head -c 3000 /dev/zero | tr '\0' x)
    for batch in $(seq "$2"); do
        { echo && seq -f "put /large/$batch-%03g $value" 100 && echo && echo; } | ctl "$1" txn >/dev/null 2>&1 || return 1
    done
}

story_full_disk() {
    power_off 3
    mv "cp3$data/member" .
    mount -t tmpfs -o size=300m,mode=700 none "cp3$data"
    rm -f member/wal/*.tmp
    mv member "cp3$data/"
    cat /dev/zero >"cp3$data/other" 2>/dev/null || true
    power_on 3
    eventually names_cause 3 NodeDiskFull
    # etcd serves until its database has to grow.
    put_large 1 60
    eventually eval '! ctl 3 get any'
    refuses NodeDiskFull 3
    rm "cp3$data/other"
    eventually is_sound 3
    ctl 1 del --prefix /large/
    power_off 3
    mv "cp3$data/member" .
    umount "cp3$data"
    mv member "cp3$data/"
    power_on 3
}

is_listening() { on "$1" bash -c ": </dev/tcp/${address[$1]}/2380"; }

story_taken_port() {
    local starter=etcd pid
    [ "$layout" != kubeadm ] || starter=kubelet
    on 3 systemctl stop "$starter"
    ! pid=$(on 3 pgrep -x etcd) || on 3 kill -s KILL "$pid"
    eventually eval '! is_listening 3'
    on 3 setsid -f python3 -m http.server --directory /srv 2380 >/dev/null 2>&1
    eventually is_listening 3
    on 3 systemctl start --no-block "$starter"
    eventually names_cause 3 PortTaken
    refuses PortTaken 3
    cure 3 PortTaken
}

story_new_address() {
    power_off 3
    address[3]=10.0.0.23
    echo "${address[@]}" >addresses
    power_on 3
    cure 3 AddressGone --address
}

# The peer certificate of cp3 begins some seconds from now, and lasts a day.
give_peer_certificate() { # SECONDS
    local files=(cp3/etc/kubernetes/pki/etcd/peer.{crt,key})
    power_off 3
    LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=$1 openssl req -x509 -newkey rsa:2048 -nodes -days 1 \
        -subj /CN=cp3 -out "${files[0]}" -keyout "${files[1]}" -CA client/ca.crt -CAkey client/ca.key \
        -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
        -addext "subjectAltName=IP:${address[3]}" 2>openssl.log
    power_on 3
}

story_certificate_times() {
    give_peer_certificate -200000
    cure 3 CertificateNotValid kubeadm
    give_peer_certificate +200000
    cure 3 CertificateNotValid kubeadm
}

story_stale_peer_url() {
    ctl 1 member update "$(member_id 3)" --peer-urls https://localhost:2380
    cure 3 PeerURLStale
}

story_forced_cluster() {
    # A static Pod restarts with each new flag, so its kubelet is off until the remedy.
    [ "$layout" != kubeadm ] || on 3 systemctl stop kubelet
    set_flag 3 force-new-cluster true
    cure 3 FlagsDangerous
    power_off 3
    power_on 3
}

story_other_cluster() {
    power_off 3
    rm -r "cp3$data/member"
    set_flag 3 initial-cluster "$(member 3)=https://${address[3]}:2380"
    set_flag 3 initial-cluster-state new
    power_on 3
    eventually names_cause 3 MemberOfOtherCluster
    sed -i "s|--join URL|--join https://${address[1]}:2379|" remedy
    on 3 bash -c "$(grep -oP 'lodestone recover[^\x60]*' remedy) --yes"
    eventually is_sound 3
}

story_removed_member() {
    eventually ctl 1 member remove "$(member_id 3)"
    follow_remedy 3 MemberRemoved
    eventually is_sound 3
}

story_unstarted_member() {
    eventually ctl 1 member add other --peer-urls https://10.0.0.19:2380
    cure 3 MemberNeverStarted --gone
}

story_unpromoted_learner() {
    power_off 3
    eventually ctl 1 member remove "$(member_id 3)"
    rm -r "cp3$data/member"
    eventually ctl 1 member add "$(member 3)" --learner --peer-urls "https://${address[3]}:2380"
    set_flag 3 initial-cluster "$(peers 3)"
    set_flag 3 initial-cluster-state existing
    power_on 3
    eventually names_cause 1 LearnerNotPromoted
    cure 3 LearnerNotPromoted
}

story_full_quota() {
    local n client
    for n in 1 2 3; do
        power_off "$n"
        set_flag "$n" quota-backend-bytes 16000000
        power_on "$n"
        eventually ctl "$n" get any
    done
    put_large 1 100 || true
    shows NOSPACE ctl 1 alarm list
    # At a member with the former quota, each of these writes raises the alarm again.
    while sleep 0.1; do head -c 1000000 /dev/zero | ctl 1 put /large/again || true; done >/dev/null 2>&1 &
    client=$!
    for n in 3 2; do
        follow_remedy "$n" QuotaFilledByKeys >said 2>&1 || true
        cat said
        shows 'has the new quota, but the alarm NOSPACE returns' cat said
    done
    kill "$client"
    follow_remedy 1 QuotaFilledByKeys
    equal alarms "$(ctl 1 alarm list)" ''
    ctl 1 del --prefix /large/
}

# Follows the story `users`.
story_refused_login() {
    printf wrong >mnt/password
    names_cause 3 AccessRefused
    printf only-for-this-test >mnt/password
    eventually is_sound 3
}
