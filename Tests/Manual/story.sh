# shellcheck shell=bash disable=SC2154
# The world around the manual's commands, for the script `run`: before_SECTION lets something happen, and after_SECTION
# checks what the commands did.

# Starts etcd with the command of its static pod, as the kubelet would.
start_etcd() {
    local flags
    mapfile -t flags < <(sed -n 's/^    - --/--/p' /etc/kubernetes/manifests/etcd.yaml)
    "$scratch/etcd/3.5.30/etcd" "${flags[@]}" >>"$scratch/etcd.log" 2>&1 &
    echo "$!" >"$scratch/etcd.pid"
    eventually prod get health
}

# Stands for systemd, with the controller as its only service.
systemctl() { # start|stop|restart lodestone
    [ "$2" = lodestone ]
    [ "$1" = start ] || stop controller
    if [ "$1" != stop ]; then
        "$program" controller --data-dir /var/lib/lodestone --etcd-dir "$scratch/etcd" --upgrade-watch 1s \
            >>"$scratch/controller.log" 2>&1 &
        echo "$!" >"$scratch/controller.pid"
    fi
}

# Stops etcd or the controller, and waits for its end.
stop() { # NAME
    local pid
    pid=$(<"$scratch/$1.pid")
    kill "$pid"
    eventually test ! -e "/proc/$pid"
}

# Runs etcdctl at the kubeadm node.
prod() {
    local pki=/etc/kubernetes/pki/etcd
    etcdctl --endpoints https://127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt \
        --key $pki/healthcheck-client.key --command-timeout 30s "$@"
}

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
    cat >"$scratch/kubeadm.yaml" <<'END'
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 10.0.0.4}
nodeRegistration: {name: cp1, criSocket: "unix:///none"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
encryptionAlgorithm: ECDSA-P256
etcd: {local: {imageTag: 3.5.30-0}}
END
    "$companions/kubernetes/kubeadm" init phase certs all --config "$scratch/kubeadm.yaml"
    "$companions/kubernetes/kubeadm" init phase etcd local --config "$scratch/kubeadm.yaml"
    systemctl start lodestone
    start_etcd
    put_object namespaces/shop Namespace '"name":"shop"'
    date -u +%FT%T.%3NZ >"$scratch/time"
    lodestone wait --for ready --timeout 2m
}

after_clusters_create_and_change_a_cluster() { shows 100 lodestone value orders /app/limits; }

after_clusters_change_the_size_or_the_settings() { shows '"name": "orders-2"' lodestone get ec orders -o json; }

after_clusters_upgrade_etcd() { shows '"version":"3.5.30"' etcdctl endpoint status -w json; }

after_clusters_delete_a_cluster() {
    eval "$(lodestone endpoints orders --env --certificates orders-tls)"
    eventually shows 100 etcdctl get /app/limits
}

after_migration_move_a_cluster() { shows 100 lodestone value orders2 /app/limits; }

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

after_monitoring_send_messages() { shows on-call cat "$scratch/webhook.log"; }

after_monitoring_prometheus() {
    shows lodestone_member_up curl --silent --cacert /etc/prometheus/lodestone-ca.crt \
        --oauth2-bearer "$(</etc/prometheus/lodestone.token)" https://127.0.0.1:7420/metrics
}

after_running_back_up_the_controller() { shows ok sqlite3 /var/backups/lodestone/store.db 'PRAGMA integrity_check'; }

after_running_change_the_key_of_secrets() {
    lodestone wait --for ready --timeout 2m
    shows tls.key lodestone get secret prod-import -o yaml
}

after_high_availability_set_up_three_machines() {
    openssl verify -CAfile tls/ca.crt -verify_ip 10.0.0.3 tls/10.0.0.3.crt
}
