# shellcheck shell=bash
# Control-plane nodes on the machines of machines.sh. Certificates, manifests, etcd and kube-apiserver are real.
#
#   NODES_LAYOUT=kubeadm     etcd is a static Pod, and the members are cp1, cp2, ...
#   NODES_LAYOUT=kubespray   etcd is a service with /etc/etcd.env and /etc/ssl/etcd/ssl, and the members are etcd1, ...
#   NODES_LAYOUT=systemd     the same without Kubernetes
# shellcheck source=Tests/Rigs/Nodes/machines.sh
. "$(dirname "${BASH_SOURCE[0]}")/machines.sh"
layout=${NODES_LAYOUT:-kubeadm}
ssl=/etc/ssl/etcd/ssl
# Where a machine has the data of etcd.
data=/var/lib/etcd
# The seconds until a new certificate expires, if not a year.
validity=
# The address that the API servers of kubeadm share. Several nodes get a load balancer unless it is set.
endpoint=
feature_gates=
controller_options=()

member() { if [ "$layout" = kubeadm ]; then echo "cp$1"; else echo "etcd$1"; fi; }

peers() { # LAST
    local n
    for n in $(seq "$1"); do echo "$(member "$n")=https://${address[n]}:2380"; done | paste -sd ,
}

# Runs kubeadm with the settings of the rig. README.md has the reason for each.
kubeadm() {
    cat >"$scratch/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $kubernetes
${validity:+certificateValidityPeriod: ${validity}s}
apiServer:
  extraArgs: [{name: encryption-provider-config, value: /etc/kubernetes/enc.yaml}]
  extraVolumes: [{name: enc, hostPath: /etc/kubernetes/enc.yaml, mountPath: /etc/kubernetes/enc.yaml, pathType: File}]
$("${layout}_settings" "$1")
END
    on "$1" kubeadm "${@:2}" --config "$scratch/kubeadm.yaml" >"$scratch/kubeadm.log" 2>&1
}

kubeadm_settings() {
    echo "controlPlaneEndpoint: '$endpoint'"
    echo "featureGates: {$feature_gates}"
    echo "etcd: {local: {imageTag: $version-0, extraArgs: [{name: heartbeat-interval, value: '300'},
        {name: election-timeout, value: '3000'}]}}"
}

kubespray_settings() {
    echo "certificatesDir: /etc/kubernetes/ssl"
    echo "etcd: {external: {endpoints: [$(printf '"https://%s:2379",' "${address[@]}")],
        caFile: $ssl/ca.pem, certFile: $ssl/node-cp$1.pem, keyFile: $ssl/node-cp$1-key.pem}}"
}

# Asks the API server of a machine. Only a whole `kubeadm init` gives admin.conf its rights.
kubectl() {
    local user=admin
    [ "$layout" = kubeadm ] || user=super-admin
    on "$1" kubectl --kubeconfig "/etc/kubernetes/$user.conf" --server "https://${address[$1]}:6443" "${@:2}"
}

# Asks the member of a machine from outside, as the user root.
ctl() {
    "$programs/etcdctl" --endpoints "https://${address[$1]}:2379" --cacert "$scratch/client/ca.crt" \
        --cert "$scratch/client/tls.crt" --key "$scratch/client/tls.key" --dial-timeout 5s "${@:2}"
}

certify() { # NAME CERTIFICATE KEY [OPTION]...
    # openssl counts whole days, so its clock is set back.
    LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=-$((366 * 86400 - ${validity:-31536000})) \
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 366 -subj "/CN=$1" -out "$2" \
        -keyout "$3" "${@:4}" 2>"$scratch/openssl.log"
}

issue() { # NAME CERTIFICATE KEY [OPTION]...
    certify "$@" -CA "$scratch/client/ca.crt" -CAkey "$scratch/client/ca.key" -addext basicConstraints=CA:FALSE \
        -addext extendedKeyUsage=serverAuth,clientAuth
}

# As after the steps of kubeadm's installation, the kubelet is enabled, and fails until it has its files.
prepare_kubeadm() {
    install -Dm 600 -t "$scratch/cp$1/etc/kubernetes" "$scratch/enc.yaml"
    on "$1" systemctl enable --now kubelet
}

# A join needs kube-controller-manager, which signs the token and the kubelet's certificate.
kubeadm_join() { # N N-OF-A-MEMBER
    local command
    kubeadm "$2" init phase upload-certs --upload-certs
    command=$(on "$2" kubeadm token create --print-join-command)
    command+=" --control-plane --certificate-key $(tail -n 1 "$scratch/kubeadm.log")"
    prepare_kubeadm "$1"
    on "$1" sh -c "$command --skip-phases preflight,wait-control-plane" >"$scratch/kubeadm.log" 2>&1
}

kubeadm_cluster() { # SIZE
    local n
    if [ "$1" != 1 ] && [ -z "$endpoint" ]; then
        endpoint=10.0.0.1:6443
        python3 -B "$rig/stand-ins/balancer.py" "$scratch/addresses" >"$scratch/balancer.log" 2>&1 &
    fi
    give_images 1 kube-{apiserver,controller-manager,scheduler}
    prepare_kubeadm 1
    kubeadm 1 init --skip-phases preflight
    take_images 1 kube-scheduler
    cp "$scratch"/cp1/etc/kubernetes/pki/etcd/ca.{crt,key} "$scratch/client/"
    for n in $(seq 2 "$1"); do kubeadm_join "$n" 1; done
    take_images 1 kube-controller-manager
    has_api_server 1 || take_images 1 kube-apiserver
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
        RestartSec=5 '[Install]' WantedBy=multi-user.target >"$disk/etc/systemd/system/etcd.service"
    on "$1" systemctl enable --now --no-block etcd
}

systemd_cluster() { # SIZE
    local n
    certify etcd-ca "$scratch"/client/ca.{crt,key}
    for n in $(seq "$1"); do kubespray_etcd "$n"; done
}

kubespray_cluster() { # SIZE
    local n disk
    systemd_cluster "$1"
    for n in $(seq "$1"); do
        disk=$scratch/cp$n
        [ "$n" = 1 ] || cp -p "$scratch"/cp1/etc/kubernetes/ssl/{ca,sa,front-proxy-ca}.* "$disk/etc/kubernetes/ssl/"
        kubeadm "$n" init phase certs all
        kubeadm "$n" init phase kubeconfig all
        kubeadm "$n" init phase control-plane all
        printf '%s\n' 'apiVersion: kubelet.config.k8s.io/v1beta1' 'kind: KubeletConfiguration' \
            'staticPodPath: /etc/kubernetes/manifests' | install -Dm 644 /dev/stdin "$disk/var/lib/kubelet/config.yaml"
        prepare_kubeadm "$n"
    done
}

start_cluster() { # SIZE
    local n
    mkdir "$scratch/client"
    cat >"$scratch/enc.yaml" <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: key1, secret: "$(openssl rand -base64 32)"}]}}]}]
END
    for n in $(seq "$1"); do [ -n "${first_process[n]:-}" ] || new_machine "$n"; done
    "${layout}_cluster" "$1"
    issue root "$scratch"/client/tls.{crt,key}
    for n in $(seq "$1"); do eventually ctl "$n" get any; done
    for n in "${api_servers[@]}"; do eventually kubectl "$n" get namespace default; done
}

install_controller() {
    on 1 ./install controller "${controller_options[@]}"
}

# The two commands of docs/import.md, on cp1, with a directory in place of the bucket.
protect() { # [OPTION OF THE IMPORT]...
    install_controller
    on 1 install -d -o lodestone -m 700 /mnt/vault
    on 1 lodestone import prod --kubeadm --to /mnt/vault "$@"
}
