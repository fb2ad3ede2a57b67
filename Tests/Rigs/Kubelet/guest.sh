# shellcheck shell=bash
# Starts the virtual machine, and Kubernetes with it as the only node. Source this file under scripts/test-kubelet.

export KUBECONFIG=$WORK/kubernetes/admin.conf HOME=$WORK
PATH=$PWD/.build-companions/helm-4.3:$PWD/.build-companions/kubectl-1.33:$LODESTONE_GUEST/programs/bin:$PATH
# The two versions of etcd that have images.
older=$(scripts/find-etcd 3.5.16)
older=${older##*-}
newer=$(scripts/find-etcd 3.5.30)
newer=${newer##*-}
# The addresses of the virtual machine and of kube-apiserver in QEMU's network.
node=10.0.2.15
api=10.0.2.100
# Further options of that network, each after a comma.
forwards=

# Runs a command in the virtual machine. Its words are joined, and a shell reads them.
guest() {
    # shellcheck disable=SC2029
    ssh -F /dev/null -i "$LODESTONE_GUEST/key" -p 2222 -o BatchMode=yes -o LogLevel=error -o ConnectTimeout=60 \
        -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -o ControlMaster=auto -o ControlPath="$WORK/ssh" -o ControlPersist=yes root@127.0.0.1 "$@"
}

# Repeats a command until it succeeds: eventually SECONDS COMMAND [ARGUMENT]...
eventually() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@" >"$WORK/attempt.log" 2>&1; do
        if [ "$SECONDS" -ge "$deadline" ]; then
            echo "no success before the deadline: $*" >&2
            cat "$WORK/attempt.log" >&2
            return 1
        fi
        sleep 5
    done
}

# Starts a program in the background, with its log in WORK.
background() { "$@" </dev/null >"$WORK/$1.log" 2>&1 & }

boot() { # DISK [OPTION OF THE EMULATOR]...
    local processor=(-accel tcg -cpu Nehalem "${@:2}") network=user,model=virtio,restrict=on
    if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then processor=(-accel kvm -cpu host -smp 2); fi
    ip link set lo up
    ip route replace local "$node" dev lo src 127.0.0.1
    network+=,hostfwd=tcp:127.0.0.1:2222-:22,hostfwd=tcp:$node:10250-:10250
    network+=",guestfwd=tcp:$api:6443-cmd:socat - TCP:127.0.0.1:6443$forwards"
    # With fixed addresses (norandmaps), the emulator translates each program only once.
    background qemu-system-x86_64 "${processor[@]}" -m 6G -nodefaults -display none -no-reboot -serial stdio \
        -kernel "$LODESTONE_GUEST/kernel" -initrd "$LODESTONE_GUEST/initrd" \
        -append 'root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off apparmor=0 norandmaps preempt=none' \
        -drive "file=$1,if=virtio,cache=unsafe" -device virtio-rng-pci -nic "$network"
    eventually 600 guest true
}

copy_scripts() {
    tar -c -C Tests/Rigs/Kubelet node -C ../../../manifests systemd -C ../packaging Containerfile | guest tar -C /srv -x
}

# Builds a disk with all layers of images that do not contain the executable. Later runs use it again.
prepare_images() {
    local disk=$LODESTONE_GUEST/images versions=("etcd-$older" "etcd-$newer") recipe emulator
    # A debug build needs the libraries of Swift.
    mkdir -p "$WORK/lib"
    ldd "$BUILT" | awk '$3 ~ "/swift/" { print $3 }' | xargs -r install -s -t "$WORK/lib"
    recipe=$(find "$LODESTONE_GUEST"/{complete,key.pub} Tests/Rigs/Kubelet/node/images "$WORK/lib" \
        "${versions[@]/#/.build-companions/}" -type f -exec sha256sum {} + | cut -d ' ' -f 1 | sort | sha256sum)
    [ "$(cat "$disk.complete" 2>/dev/null)" != "$recipe" ] || return 0
    rm -f "$disk.complete"
    qemu-img create -q -f qcow2 -F raw -b "$LODESTONE_GUEST/disk" "$disk"
    boot "$disk"
    emulator=$!
    copy_scripts
    tar -C "$WORK" -c lib | guest 'tar -C /usr/local -x && ldconfig'
    tar -C .build-companions -c "${versions[@]}" | guest tar -C /srv/images -x
    guest /srv/node/images prepare
    guest 'sync && systemd-run --quiet --on-active 1 systemctl reboot'
    wait "$emulator"
    echo "$recipe" >"$disk.complete"
}

start_guest() {
    qemu-img create -q -f qcow2 -F qcow2 -b "$LODESTONE_GUEST/images" "$WORK/disk"
    # An emulated processor is too slow for the timeouts of etcd, so its clock counts instructions and falls behind.
    boot "$WORK/disk" -icount shift=0
    copy_scripts
    install -s "$BUILT" "$WORK/lodestone"
    tar -C "$WORK" -c lodestone | guest tar -C /usr/local/bin -x
}

# This comes before start_guest, so that the certificates are valid for a clock that falls behind.
start_control_plane() {
    local files=$WORK/kubernetes pki=$WORK/kubernetes/pki part
    local options=(--cert-dir "$pki" --apiserver-advertise-address "$api" --kubernetes-version 1.34.0)
    ip link set lo up
    ip route add local "$api" dev lo src 127.0.0.1
    {
        kubeadm init phase certs all "${options[@]}"
        for part in super-admin controller-manager scheduler; do
            kubeadm init phase kubeconfig "$part" "${options[@]}" --kubeconfig-dir "$files"
        done
        kubeadm init phase kubeconfig kubelet "${options[@]}" --kubeconfig-dir "$files" --node-name guest
    } >"$WORK/kubeadm.log" 2>&1
    mv "$files/super-admin.conf" "$KUBECONFIG"
    background etcd --data-dir "$WORK/etcd" --unsafe-no-fsync
    background kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$api" \
        --service-cluster-ip-range 10.96.0.0/16 --authorization-mode Node,RBAC --client-ca-file "$pki/ca.crt" \
        --enable-admission-plugins NodeRestriction,OwnerReferencesPermissionEnforcement \
        --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key" \
        --kubelet-preferred-address-types InternalIP --kubelet-client-key "$pki/apiserver-kubelet-client.key" \
        --kubelet-client-certificate "$pki/apiserver-kubelet-client.crt" --kubelet-timeout 60s \
        --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$pki/sa.pub" \
        --service-account-signing-key-file "$pki/sa.key"
    eventually 300 kubectl get --raw /readyz
    background kube-controller-manager --kubeconfig "$files/controller-manager.conf" --leader-elect=false \
        --secure-port 0 --use-service-account-credentials --service-account-private-key-file "$pki/sa.key" \
        --root-ca-file "$pki/ca.crt" --node-monitor-grace-period 1h
    background kube-scheduler --kubeconfig "$files/scheduler.conf" --leader-elect=false --secure-port 0
}

start_node() {
    local number
    tar -C "$WORK/kubernetes" -c admin.conf kubelet.conf pki/ca.crt | guest tar -C /srv/node -x
    guest /srv/node/start
    kubectl apply -f - >/dev/null <<'END'
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
    # The kubelet applies fsGroup to local volumes, as it does to the disks of a cloud.
    for number in $(seq 20); do
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce, ReadWriteMany]
  local: {path: /srv/volumes/$number}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
END
    done | kubectl apply -f - >/dev/null
    eventually 600 kubectl wait node/guest --for condition=Ready
}
