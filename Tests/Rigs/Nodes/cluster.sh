# shellcheck shell=bash
# Control-plane nodes on the machines of machines.sh. Certificates, manifests, etcd and kube-apiserver are real.
#
#   NODES_LAYOUT=kubeadm     etcd is a static Pod, and the members are cp1, cp2, ...
#   NODES_LAYOUT=kubespray   etcd is a service with /etc/etcd.env and /etc/ssl/etcd/ssl, and the members are etcd1, ...
# shellcheck source=Tests/Rigs/Nodes/machines.sh
. "$(dirname "${BASH_SOURCE[0]}")/machines.sh"
layout=${NODES_LAYOUT:-kubeadm}
ssl=/etc/ssl/etcd/ssl
# Where a machine has the data of etcd.
data=/var/lib/etcd
# The seconds until a new certificate expires.
validity=31536000
controller_options=

member() { if [ "$layout" = kubeadm ]; then echo "cp$1"; else echo "etcd$1"; fi; }

# The first node of kubeadm names only itself, and each further one also those before it.
peers() { # LAST
    local n
    for n in $(seq "$1"); do echo "$(member "$n")=https://${address[n]}:2380"; done | paste -sd ,
}

# Without the file, kubeadm would ask the internet for a version.
kubeadm() {
    cat >"$scratch/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: ${address[$1]}}
nodeRegistration: {name: cp$1, criSocket: "unix:///none"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
certificateValidityPeriod: ${validity}s
apiServer: {extraArgs: [{name: encryption-provider-config, value: /etc/kubernetes/enc.yaml}]}
$("${layout}_settings" "$1")
END
    on "$1" "$companions/kubernetes/kubeadm" "${@:2}" --config "$scratch/kubeadm.yaml" >"$scratch/kubeadm.log" 2>&1
}

kubeadm_settings() {
    echo "etcd: {local: {imageTag: $version-0, extraArgs: [{name: heartbeat-interval, value: '300'},
        {name: election-timeout, value: '3000'}]}}"
}

kubespray_settings() {
    echo "certificatesDir: /etc/kubernetes/ssl"
    echo "etcd: {external: {endpoints: [$(printf '"https://%s:2379",' "${address[@]}")],
        caFile: $ssl/ca.pem, certFile: $ssl/node-cp$1.pem, keyFile: $ssl/node-cp$1-key.pem}}"
}

kubectl() { on "$1" "$companions/kubectl-1.33/kubectl" --kubeconfig /etc/kubernetes/super-admin.conf "${@:2}"; }

# Asks the member of a machine from outside, as the user root.
ctl() {
    "$programs/etcdctl" --endpoints "https://${address[$1]}:2379" --cacert "$scratch/client/ca.crt" \
        --cert "$scratch/client/tls.crt" --key "$scratch/client/tls.key" --dial-timeout 5s "${@:2}"
}

certify() { # NAME CERTIFICATE KEY [OPTION]...
    # openssl counts whole days, so its clock is set back.
    LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=-$((366 * 86400 - validity)) \
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 366 -subj "/CN=$1" -out "$2" \
        -keyout "$3" "${@:4}" 2>"$scratch/openssl.log"
}

issue() { # NAME CERTIFICATE KEY [OPTION]...
    certify "$@" -CA "$scratch/client/ca.crt" -CAkey "$scratch/client/ca.key" -addext basicConstraints=CA:FALSE \
        -addext extendedKeyUsage=serverAuth,clientAuth
}

kubeadm_etcd() {
    local files=$scratch/cp$1/etc/kubernetes
    install -Dm 600 -t "$files/pki/etcd" "$scratch"/client/ca.{crt,key}
    kubeadm "$1" init phase etcd local
    [ "$1" = 1 ] || sed -i "s|--initial-cluster=.*|--initial-cluster=$(peers "$1")\n    - --initial-cluster-state=existing|" \
        "$files/manifests/etcd.yaml"
}

kubespray_certificates() {
    local name
    for name in {member,admin,node}-cp$1; do
        issue "etcd-$name" "$scratch/cp$1$ssl/$name"{,-key}.pem \
            -addext "subjectAltName=DNS:localhost,$(printf 'IP:%s,' "${address[@]}")IP:127.0.0.1"
    done
}

# Programs are in no backup, so a new machine needs them too.
install_programs() { [ "$layout" = kubeadm ] || ln -f "$programs"/* "$scratch/cp$1/usr/local/bin/"; }

kubespray_etcd() {
    local disk=$scratch/cp$1 url=https://${address[$1]}
    mkdir -p "$disk$ssl" "$disk/etc/kubernetes/ssl"
    ln -s /etc/kubernetes/ssl "$disk/etc/kubernetes/pki"
    cp "$scratch/client/ca.crt" "$disk$ssl/ca.pem"
    cp "$scratch/client/ca.key" "$disk$ssl/ca-key.pem"
    kubespray_certificates "$1"
    install_programs "$1"
    printf 'ETCD_%s\n' "NAME=etcd$1" "DATA_DIR=$data" "ADVERTISE_CLIENT_URLS=$url:2379" \
        "LISTEN_CLIENT_URLS=$url:2379,https://127.0.0.1:2379" {LISTEN,INITIAL_ADVERTISE}"_PEER_URLS=$url:2380" \
        "INITIAL_CLUSTER=$(peers "${#address[@]}")" INITIAL_CLUSTER_{STATE=new,TOKEN=k8s_etcd} \
        ELECTION_TIMEOUT=3000 HEARTBEAT_INTERVAL=300 {,PEER_}{CLIENT_CERT_AUTH=true,"TRUSTED_CA_FILE=$ssl/ca.pem"} \
        {,PEER_}{"CERT_FILE=$ssl/member-cp$1.pem","KEY_FILE=$ssl/member-cp$1-key.pem"} >"$disk/etc/etcd.env"
    printf 'ETCDCTL_%s\n' ENDPOINTS=https://127.0.0.1:2379 "CACERT=$ssl/ca.pem" "CERT=$ssl/admin-cp$1.pem" \
        "KEY=$ssl/admin-cp$1-key.pem" >>"$disk/etc/etcd.env"
    printf '%s\n' '[Service]' Type=notify EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd Restart=always \
        '[Install]' WantedBy=multi-user.target >"$disk/etc/systemd/system/etcd.service"
    on "$1" systemctl enable --now etcd
}

write_node() {
    local disk=$scratch/cp$1 pki=etc/kubernetes/pki
    [ "$layout" = kubeadm ] || pki=etc/kubernetes/ssl
    "${layout}_etcd" "$1"
    [ "$1" = 1 ] || cp -p "$scratch/cp1/$pki"/{ca,sa,front-proxy-ca}.* "$disk/$pki/"
    kubeadm "$1" init phase certs all
    kubeadm "$1" init phase kubeconfig all
    kubeadm "$1" init phase control-plane all
    cp "$scratch/enc.yaml" "$disk/etc/kubernetes/"
    printf '%s\n' 'apiVersion: kubelet.config.k8s.io/v1beta1' 'kind: KubeletConfiguration' \
        'staticPodPath: /etc/kubernetes/manifests' | install -Dm 644 /dev/stdin "$disk/var/lib/kubelet/config.yaml"
}

start_node() {
    local id=
    if [ "$layout" = kubeadm ] && [ "$1" != 1 ]; then
        eventually ctl 1 member add "cp$1" --learner --peer-urls "https://${address[$1]}:2380"
        id=$(grep -oP '^Member +\K\w+' "$scratch/attempt.log")
    fi
    on "$1" systemctl enable --now kubelet
    [ -z "$id" ] || eventually ctl 1 member promote "$id"
}

start_cluster() { # SIZE
    local n
    mkdir "$scratch/client"
    certify etcd-ca "$scratch"/client/ca.{crt,key}
    issue root "$scratch"/client/tls.{crt,key}
    cat >"$scratch/enc.yaml" <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: key1, secret: "$(openssl rand -base64 32)"}]}}]}]
END
    for n in $(seq "$1"); do [ -n "${first_process[n]:-}" ] || new_machine "$n"; done
    for n in $(seq "$1"); do
        write_node "$n"
        start_node "$n"
    done
    for n in $(seq "$1"); do eventually ctl "$n" get any; done
    for n in "${api_servers[@]}"; do eventually kubectl "$n" get namespace default; done
}

install_controller() {
    echo "LODESTONE_OPTIONS=\"$controller_options\"" | install -Dm 644 /dev/stdin "$scratch/cp1/etc/lodestone/controller.env"
    on 1 ./install controller
}

# The two commands of the README, on cp1.
protect() { # [OPTION OF THE IMPORT]...
    install_controller
    on 1 install -d -o lodestone -m 700 /mnt/vault
    on 1 lodestone import prod --kubeadm --to /mnt/vault "$@"
}
