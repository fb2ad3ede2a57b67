# shellcheck shell=sh
# What a user of the portable archive does, for the script `run`.
set -eu
trap '[ "$?" -eq 0 ] || tail -n 8 /tmp/*.log' EXIT
url=https://etcd.example:2379

# Repeats a command until it succeeds, for two minutes at most.
eventually() {
    deadline=$(($(date +%s) + 120))
    until "$@"; do
        [ "$(date +%s)" -lt "$deadline" ] || return 1
        sleep 0.2
    done
}

has_value() { [ "$(etcdctl get /app/limits --print-value-only)" = "$1" ]; }

gateway_process() { ps -o pid,args | awk '/lib\/lodestone gatewa[y]/ { print $1 }'; }

start_etcd() {
    etcd --name one --data-dir /var/lib/etcd --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls $url \
        --cert-file /pki/tls.crt --key-file /pki/tls.key >>/tmp/etcd.log 2>&1 &
    etcd=$!
    eventually etcdctl --endpoints $url endpoint health
}

start_controller() {
    lodestone controller --data-dir /var/lib/lodestone >>/tmp/controller.log 2>&1 &
    controller=$!
    lodestone wait --for ready --timeout 2m
}

echo "== check over TLS, by a host name"
start_etcd
etcdctl --endpoints $url put /app/limits good
# This version of etcd has known defects, which are findings.
lodestone check --endpoints $url >/tmp/check.log || [ $? -eq 3 ]
grep '1 of 1 voting member' /tmp/check.log

echo "== import, with a backup"
start_controller
lodestone import prod --endpoints $url
lodestone backup prod --name good --wait

echo "== restore the member"
etcdctl --endpoints $url put /app/limits wrong
kill "$etcd"
wait "$etcd" || true
lodestone restore member --from /var/lib/lodestone/backups/default/prod/*/*-good-* --data-dir /var/lib/etcd \
    --member one
start_etcd
(export ETCDCTL_ENDPOINTS=$url && has_value good)

echo "== a gateway, which the controller starts, and finds again after its own restart"
lodestone apply -f - <<'END'
{apiVersion: lodestone.dev/v1alpha1, kind: EtcdCluster, metadata: {name: orders}, spec: {version: "3.5.1", size: 1}}
---
{apiVersion: lodestone.dev/v1alpha1, kind: EtcdGateway, metadata: {name: orders}, spec: {clusterRef: {name: orders}}}
END
lodestone wait eg/orders --timeout 2m
eval "$(lodestone endpoints orders --env)"
etcdctl put /app/limits 100
instance=$(gateway_process)
kill "$controller"
wait "$controller"
start_controller
lodestone wait eg/orders --timeout 2m
has_value 100
[ "$(gateway_process)" = "$instance" ]
kill -9 "$instance"
eventually has_value 100
echo "the archive works"
