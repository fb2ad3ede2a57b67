# shellcheck shell=bash disable=SC2154
# The machine of the recipe for Patroni, in place of the kubeadm node of story.sh. Its etcd gets all settings from
# variables, as under systemd, and asks for client certificates. patronictl is real; no PostgreSQL runs.

start_machine() {
    local tls=/etc/etcd/tls url=https://10.0.0.4:2379
    local new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 365)
    mkdir -p $tls /etc/patroni
    "${new[@]}" -subj /CN=ca -keyout "$scratch/ca.key" -out $tls/ca.crt
    "${new[@]}" -subj /O=db1 -keyout $tls/server.key -out $tls/server.crt -CA $tls/ca.crt -CAkey "$scratch/ca.key" \
        -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:10.0.0.4 \
        -addext extendedKeyUsage=serverAuth,clientAuth
    cat >/etc/patroni/config.yml <<END
scope: main
etcd3: {host: "10.0.0.4:2379", protocol: https, cacert: $tls/ca.crt, cert: $tls/server.crt, key: $tls/server.key}
END
    systemctl start lodestone
    ETCD_NAME=db1 ETCD_DATA_DIR=/var/lib/etcd ETCD_LISTEN_CLIENT_URLS=$url ETCD_ADVERTISE_CLIENT_URLS=$url \
        ETCD_CERT_FILE=$tls/server.crt ETCD_KEY_FILE=$tls/server.key ETCD_TRUSTED_CA_FILE=$tls/ca.crt \
        ETCD_CLIENT_CERT_AUTH=true "$newer/etcd" >>"$scratch/etcd.log" 2>&1 &
    eventually prod put /service/main/config '{"ttl":30}'
    touch "$scratch/time"
    lodestone wait --for ready --timeout 2m
}

prod() {
    local tls=/etc/etcd/tls
    etcdctl --endpoints https://10.0.0.4:2379 --cacert $tls/ca.crt --cert $tls/server.crt --key $tls/server.key "$@"
}

after_recipe_patroni_protect_it() {
    compgen -G '/var/backups/etcd/default/patroni/*/*/snapshot.db.zst.sealed'
    shows compaction: lodestone get ec patroni -o yaml
    [ "$(stat -c %a keys.yaml)" = 600 ]
    confirm_key patroni
}

set_ttl() { # SECONDS
    patronictl -c /etc/patroni/config.yml edit-config --force --quiet --set "ttl=$1"
    eventually shows "$1" lodestone value patroni /service/main/config --at-revision "$(revision)"
}

before_recipe_patroni_undo_a_change_of_the_configuration() {
    set_ttl 45
    date -u +%FT%T.%3NZ >"$scratch/time"
    set_ttl 4500
}

after_recipe_patroni_undo_a_change_of_the_configuration() {
    patronictl -c /etc/patroni/config.yml show-config | grep -x 'ttl: 45'
}
