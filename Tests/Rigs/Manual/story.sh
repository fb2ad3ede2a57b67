# shellcheck shell=bash disable=SC2154
# The world around the manual's commands, for the script `run`: before_SECTION lets something happen, and after_SECTION
# checks what the commands did.

# Starts etcd with the command of its static pod, as the kubelet would.
start_etcd() {
    local flags
    mapfile -t flags < <(sed -n 's/^    - --/--/p' /etc/kubernetes/manifests/etcd.yaml)
    "$newer/etcd" "${flags[@]}" >>"$scratch/etcd.log" 2>&1 &
    echo "$!" >"$scratch/etcd.pid"
    eventually prod get health
}

# The kubelet runs etcd while its manifest is there.
mv() {
    command mv "$@"
    if [ -e /etc/kubernetes/manifests/etcd.yaml ]; then start_etcd; else stop etcd KILL; fi
}

# Stands for systemd, with the controller as its only service.
systemctl() { # start|stop|restart lodestone [OPTION...]
    [ "$2" = lodestone ]
    [ "$1" = start ] || stop controller TERM
    if [ "$1" != stop ]; then
        "$program" controller --data-dir /var/lib/lodestone --etcd-dir "$scratch/etcd" --upgrade-watch 1s "${@:3}" \
            >>"$scratch/controller.log" 2>&1 &
        echo "$!" >"$scratch/controller.pid"
    fi
}

# Stops etcd or the controller, and waits for its end.
stop() { # NAME SIGNAL
    local pid
    pid=$(<"$scratch/$1.pid")
    kill -s "$2" "$pid"
    eventually test ! -e "/proc/$pid"
}

# Runs etcdctl at the kubeadm node.
prod() {
    local pki=/etc/kubernetes/pki/etcd
    etcdctl --endpoints https://127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt \
        --key $pki/healthcheck-client.key "$@"
}

revision() { prod get health -w fields | sed -n 's/^"Revision" : //p'; }

# Writes an object of Kubernetes.
put_object() { # KEY KIND METADATA
    prod put "/registry/$1" "{\"apiVersion\":\"v1\",\"kind\":\"$2\",\"metadata\":{$3}}"
}

# Whether the output of a command contains a text.
shows() { # TEXT COMMAND...
    local output
    output=$("${@:2}") || return 1
    [[ $output == *"$1"* ]] || { echo "\"$1\" is not in: $output" && return 1; }
}

start_machine() {
    cat >"$scratch/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 10.0.0.4}
nodeRegistration: {name: cp1, criSocket: "unix:///none"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
etcd: {local: {imageTag: ${newer##*-}-0}}
END
    "$companions/kubernetes/kubeadm" init phase certs all --config "$scratch/kubeadm.yaml"
    "$companions/kubernetes/kubeadm" init phase etcd local --config "$scratch/kubeadm.yaml"
    systemctl start lodestone
    start_etcd
    touch "$scratch/time"
    lodestone wait --for ready --timeout 2m
}

before_import_check_first() { put_object namespaces/default Namespace '"name":"default"'; }

after_import_protect_the_backups() {
    shows 'Checklist for production' lodestone advise prod
    eventually compgen -G '/var/backups/etcd/default/prod/*/*/node-files.json.zst.sealed'
    confirm_key prod
}

# The reader has copied the key file, and runs the command of the checklist.
confirm_key() { # CLUSTER
    eventually shows copiedKey lodestone advise "$1"
    eval "$(lodestone advise "$1" | grep -o "lodestone patch .*copiedKey.*'" | head -n 1)"
    shows 'you have confirmed a copy' lodestone advise "$1"
}

# The reader uses the new key file from now on.
after_backups_change_the_key() {
    cp keys-2.yaml keys.yaml
    confirm_key prod
}

after_backups_set_up_backups() { compgen -G '/var/backups/etcd/default/prod/*/*-before-upgrade-*/snapshot.db.zst.sealed'; }

# A namespace is created and deleted, and a key is overwritten. The time of the examples lies in between.
before_restore_keys_find_what_changed() {
    put_object namespaces/shop Namespace '"name":"shop"'
    put_object configmaps/shop/prices ConfigMap '"name":"prices","namespace":"shop"'
    prod put /app/limits good
    eventually shows good lodestone value prod /app/limits --at-revision "$(revision)"
    date -u +%FT%T.%3NZ >"$scratch/time"
    prod del /registry/configmaps/shop/prices
    prod del /registry/namespaces/shop
    prod put /app/limits wrong
    eventually shows wrong lodestone value prod /app/limits --at-revision "$(revision)"
}

after_restore_keys_restore_keys() { shows '"prices"' prod get /registry/configmaps/shop/prices; }

after_restore_keys_overwrite_keys() { shows good prod get /app/limits; }

after_restore_keys_undo_a_restore_of_keys() { shows '"Version" : 4' prod get /app/limits -w fields; }

after_restore_keys_print_manifests_instead() { shows 'name: prices' cat shop.yaml; }

# The example has the backups of one incarnation, so the former one is hidden meanwhile.
before_restore_cluster_without_a_controller() {
    former=$(compgen -G '/var/backups/etcd/default/prod/*/*-before-upgrade-*')
    mount -t tmpfs none "${former%/*}"
}

after_restore_cluster_without_a_controller() { umount "${former%/*}"; }

# The members of prod are restored now.
before_restore_cluster_restore_into_a_new_cluster() {
    shows good prod get /app/limits
    [ "$(revision)" -gt 1000000000 ]
    shows verified lodestone snapshot verify snapshot.db
}

after_restore_cluster_restore_into_a_new_cluster() {
    eventually shows good lodestone value prod2 /app/limits
    lodestone delete ec prod2 --unprotect
}

# Replaces what differs between two runs of the tutorial: ages, the leader and the version.
masked() { sed -E 's/ +/ /g; s/ ([0-9]+[hms])+\b/ AGE/g; s/shop-[0-2] 3\.[0-9.]+/LEADER VERSION/'; }

# Whether a command prints each line of the tutorial's example output that begins with these words.
prints_example() { # PATTERN COMMAND...
    local example output
    example=$(awk -v first="^$1" '/^```/ { on = 0; start = 1; next } start { on = $0 ~ first; start = 0 } on' \
        "$project/docs/tutorial.md" | masked)
    output=$("${@:2}" | masked)
    [ -n "$example" ] && ! grep -vxFf <(echo "$output") <<<"$example"
}

after_tutorial_create_a_cluster() { eventually prints_example 'NAME +PHASE' lodestone get ec shop; }

after_tutorial_inspect_it() { eventually prints_example ' +Health' lodestone inspect shop; }

after_tutorial_back_it_up() { shows Succeeded lodestone get eb shop-first; }

after_tutorial_get_a_key_back() { shows 3 etcdctl get /prices/tea --print-value-only; }

after_tutorial_move_it() { eventually prints_example 'NAME +SOURCE' lodestone get em move-shop; }

after_tutorial_cut_over() { shows 3 lodestone value shop2 /prices/tea && shows 4 lodestone value shop2 /prices/coffee; }

leaves_nothing() {
    local kind
    for kind in ec ei eb em secrets; do [ -z "$(lodestone get "$kind" -o name)" ] || return 1; done
    ! find "$HOME" /var/lib/lodestone -name '*shop*' | grep .
}

after_tutorial_clean_up() { eventually leaves_nothing; }

after_clusters_create_and_change_a_cluster() { eventually shows 100 lodestone value orders /app/limits; }

after_clusters_change_the_size_or_the_settings() { eventually shows orders-2 etcdctl member list; }

after_clusters_upgrade_etcd() { eventually shows "\"version\":\"${newer##*-}\"" etcdctl endpoint status -w json; }

after_clusters_delete_a_cluster() {
    eval "$(lodestone endpoints orders --env)"
    eventually shows 100 etcdctl get /app/limits
}

after_migration_the_cut_over() { eventually shows 100 lodestone value orders2 /app/limits; }

after_migration_cancel_or_roll_back() { shows RolledBack lodestone get em orders-to-orders2; }

after_period_see_what_happened() {
    shows "the controller upgraded orders from ${older##*-} to ${newer##*-}" lodestone report --since 12h
}

before_monitoring_send_messages() {
    python3 -u -c '
import http.server
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 9000), Receiver).serve_forever()' >"$scratch/webhook.log" 2>&1 &
    eventually curl --silent --output /dev/null http://127.0.0.1:9000
}

after_monitoring_send_messages() { eventually shows on-call cat "$scratch/webhook.log"; }

after_monitoring_prometheus() {
    shows lodestone_member_up curl --silent --cacert /etc/prometheus/lodestone-ca.crt \
        --oauth2-bearer "$(</etc/prometheus/lodestone.token)" https://127.0.0.1:7420/metrics
}

before_comparison_do_the_members_hold_the_same_data() { export KUBECONFIG=/var/lib/lodestone/kubeconfig; }

before_slow_read_etcd_s_logs() { install -D "$scratch/etcd.log" /var/log/pods/kube-system_etcd-cp1_0a1b/etcd/0.log; }

after_slow_write_an_archive_for_a_ticket() { shows index.txt tar -tf orders-*.tar.gz; }

before_running_check_the_backup() {
    systemctl restart lodestone --self-backup /var/backups/lodestone --self-backup-key-file "$HOME/keys.yaml"
    eventually compgen -G '/var/backups/lodestone/_controller/backups/*.sealed'
}

after_running_change_the_key_of_secrets() {
    lodestone wait --for ready --timeout 2m
    shows tls.key lodestone get secret prod-import -o yaml
}

after_high_availability_set_up_three_machines() {
    openssl verify -CAfile tls/ca.crt -verify_ip 10.0.0.3 tls/10.0.0.3.crt
}
