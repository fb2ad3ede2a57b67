# shellcheck shell=bash
# The stories about systemd, for NODES_LAYOUT=systemd.
# shellcheck source=Tests/Rigs/Nodes/history-stories.sh
. "$(dirname "${BASH_SOURCE[0]}")/history-stories.sh"
dependants=(requires binds part requisite behind)

write_unit() { # N NAME LINE...
    printf '%s\n' "${@:3}" | install -Dm 644 /dev/stdin "cp$1/etc/systemd/system/$2"
}

add_service() { # N NAME RELATION
    write_unit "$1" "$2.service" '[Unit]' "$3" After=etcd.service '[Service]' 'ExecStart=/bin/sleep infinity' Restart=always \
        '[Install]' WantedBy=multi-user.target
}

# A service for each way to stop with etcd. `idle` does not run, and `wants` and `beyond` do not stop.
add_dependants() { # N
    add_service "$1" requires Requires=etcd.service
    add_service "$1" binds BindsTo=etcd.service
    add_service "$1" part PartOf=etcd.service
    add_service "$1" requisite Requisite=etcd.service
    add_service "$1" idle Requires=etcd.service
    add_service "$1" behind Requires=part.service
    add_service "$1" beyond PartOf=idle.service
    add_service "$1" wants Wants=etcd.service
    on "$1" systemctl enable --quiet --now "${dependants[@]}" wants beyond
    # systemd forgets a stopped unit that no other one names.
    write_unit "$1" etcd.service.d/idle.conf '[Unit]' Before=idle.service
    on "$1" systemctl daemon-reload
}

states() { on "$1" systemctl is-active "${@:2}" | sort -u || true; }

# The dependants run, and no block is left.
has_resumed() { # N
    equal "the states of the dependants" "$(states "$1" "${dependants[@]}")" active
    equal "the state of the idle service" "$(states "$1" idle)" inactive
    equal "the drop-ins of the repair" "$(on "$1" systemctl cat etcd 2>&1 | grep -E '/run/systemd|changed on disk')" ''
}

# Starts the command, and returns when it has stopped etcd and is suspended.
suspend_recover() { # N [OPTION]...
    rm -f "cp$1/run/suspended"
    install -D /dev/stdin "cp$1/run/pause/systemctl" <<'END'
#!/bin/sh
/bin/systemctl "$@" || exit
[ "$1" != stop ] || [ -e /run/suspended ] || { kill -s STOP "$(cat /run/command)" && mv /run/command /run/suspended; }
END
    # With a shell between them, nsenter is not suspended together with the command.
    on "$1" "PATH=/run/pause:/usr/local/bin:$PATH" sh -c '"$@"; exit' - sh -c 'echo $$ >/run/command && exec "$@"' - \
        lodestone recover "${@:2}" --yes </dev/null >said 2>&1 &
    suspended=$!
    eventually test -e "cp$1/run/suspended"
}

# Sends the signal to the suspended command, and waits for its end.
end_recover() { # N SIGNAL EXIT-CODE
    local code=0
    on "$1" kill -s "$2" "$(<"cp$1/run/suspended")"
    wait "$suspended" || code=$?
    cat said
    equal "the exit code" "$code" "$3"
}

story_blocked_starts() {
    local name
    write_unit 3 etcd.timer '[Timer]' OnActiveSec=0 AccuracySec=1ms
    write_unit 3 etcd.socket '[Socket]' ListenStream=127.0.0.1:2390
    on 3 sh -c 'systemctl stop etcd && systemctl start etcd.socket etcd'
    add_dependants 3
    suspend_recover 3 --replace
    for name in "${dependants[@]}"; do shows "Stop $name.service" cat said; done
    equal "other services in the plan" "$(grep -E '(idle|wants|beyond).service' said)" ''
    equal "the states of the dependants" "$(states 3 "${dependants[@]}")" inactive
    equal "the states of the other services" "$(states 3 wants beyond)" active
    shows 'Assertion failed' eval '! on 3 systemctl start etcd'
    on 3 systemctl restart wants
    on 3 systemctl start etcd.timer
    on 3 bash -c ': </dev/tcp/127.0.0.1/2390'
    eventually shows failed states 3 etcd.socket
    on 3 systemctl stop etcd.timer
    equal "the processes of etcd" "$(on 3 pgrep -x etcd)" ''
    end_recover 3 CONT 0
    has_resumed 3
    equal "the state of the socket" "$(states 3 etcd.socket)" active
    on 3 systemctl stop etcd.socket
}

story_killed_block() {
    add_dependants 2
    power_off 1 3
    suspend_recover 2 --gone "$(others 2)"
    end_recover 2 KILL 137
    on 2 systemctl start --no-block etcd
    eventually on 2 pgrep -x etcd
    power_on 1
    power_on 3
    eventually ctl 2 get any
    recover 2 --dry-run
    shows 'Start behind.service' cat said
    equal "the states of the dependants" "$(states 2 "${dependants[@]}")" inactive
    recover 2
    has_resumed 2

    suspend_recover 2 --replace
    power_off 2
    wait "$suspended" || true
    power_on 2
    recover 2
    has_resumed 2
}

# The other members return in the middle of the repair, so it starts etcd again with its data.
story_repair_goes_back() {
    # Without a quorum, etcd may never end by itself.
    write_unit 2 etcd.service.d/timeout.conf '[Service]' TimeoutSec=0
    add_dependants 2
    power_off 1 3
    suspend_recover 2 --gone "$(others 2)"
    power_on 1
    power_on 3
    eventually ctl 1 get any
    end_recover 2 CONT 1
    shows 'was started again' cat said
    eventually shows '^active$' states 2 "${dependants[@]}"
    has_resumed 2
}

story_cure_with_dependants() {
    local n
    for n in 1 3; do add_dependants "$n"; done
    story_full_quota
    for n in 1 3; do has_resumed "$n"; done
}

story_dependant_fails() {
    add_dependants 3
    write_unit 3 part.service.d/broken.conf '[Service]' ExecStartPre=/bin/false Restart=no
    if try_recover 3 --replace; then false; fi
    shows 'etcd3 serves.*part.service did not start again' cat said
    rm -r cp3/etc/systemd/system/part.service.d
    on 3 sh -c 'systemctl daemon-reload && systemctl start part'
    has_resumed 3
}

# Kubespray can run a second cluster for events on the same machines.
story_second_etcd() {
    local events
    write_unit 3 etcd-events.service '[Service]' Type=notify "ExecStart=/usr/local/bin/etcd --name events \
        --data-dir /var/lib/etcd-events --listen-peer-urls http://127.0.0.1:2382 \
        --listen-client-urls http://127.0.0.1:2383 --advertise-client-urls http://127.0.0.1:2383" \
        '[Install]' WantedBy=multi-user.target
    on 3 systemctl enable --quiet etcd-events
    break_data 3
    eventually on 3 etcdctl --endpoints http://127.0.0.1:2383 put /events/1 value
    events=$(on 3 systemctl show --property MainPID etcd-events)
    shows MemberDataLost eval '! on 3 lodestone check'
    shows '--member' eval '! try_recover 3'
    undisturbed 1 2 recover 3 --member etcd3
    equal "advice about the data of the other member" "$(grep etcd-events said)" ''
    keeps_damaged_data 3
    equal "the process of the other member" "$(on 3 systemctl show --property MainPID etcd-events)" "$events"
    on 3 systemctl disable --quiet --now etcd-events
    rm -r cp3/etc/systemd/system/etcd-events.service cp3/var/lib/etcd-events
    on 3 systemctl daemon-reload
}

# Only systemd knows the name of the member, and its data directory.
story_specifiers() {
    echo etcd3 >cp3/etc/hostname
    sed -i '/^ETCD_NAME=/d; /^ETCD_DATA_DIR=/d' cp3/etc/etcd.env
    write_unit 3 etcd.service.d/specifiers.conf '[Service]' 'Environment=ETCD_NAME=%H ETCD_DATA_DIR=%S/%N'
    break_data 3
    undisturbed 1 2 recover 3
    keeps_damaged_data 3
}

# The directory of the credentials exists only while the service runs.
story_credentials() {
    local before
    before=$(member_id 2)
    on 2 systemctl stop etcd
    sed -Ei '/^ETCD_(PEER_)?(CERT|KEY)_FILE=/d' cp2/etc/etcd.env
    write_unit 2 etcd.service.d/credentials.conf '[Service]' "LoadCredential=crt:$ssl/member-cp2.pem" \
        "LoadCredential=key:$ssl/member-cp2-key.pem" Environment=ETCD_{,PEER_}{CERT_FILE=%d/crt,KEY_FILE=%d/key}
    on 2 systemctl daemon-reload
    recover 2
    equal "the ID of the member" "$(member_id 2)" "$before"
    eventually is_sound 2
    break_data 2
    undisturbed 1 3 recover 2
    keeps_damaged_data 2
}
