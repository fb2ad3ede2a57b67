# shellcheck shell=bash
# The stories that only the layout of kubeadm has: its first day with Lodestone, and its work after a repair.
# shellcheck source=Tests/Rigs/Nodes/stories.sh
. "$(dirname "${BASH_SOURCE[0]}")/stories.sh"
# shellcheck source=Tests/Rigs/Nodes/manual.sh
. "$rig/manual.sh"
role='node-role.kubernetes.io/control-plane'

before_first_day() { start_bucket; }

# The two commands of docs/import.md, and the printed one on each further node. Renewed certificates follow by themselves.
story_first_day() {
    local n
    follow docs/import.md 'Import a kubeadm cluster'
    paste_invitations output
    storage=(--from s3://vault --s3-endpoint https://s3.example.com --key-file keys.yaml)
    for n in 1 2 3; do eventually has_current_files "$n"; done
    for n in 1 2 3; do
        on "$n" kubeadm certs renew all >kubeadm.log
        has_current_files "$n" >/dev/null && echo "the backup has certificates that were never sent" && false
    done
    await_files
    for n in 1 2 3; do eventually has_current_files "$n"; done
}

# The newest backup gives a disk with only the data of etcd all files of the node, except the credentials of its kubelet.
has_current_files() {
    local disk=cp1/srv/trial
    rm -rf $disk
    mkdir -p $disk/var/lib
    cp -a "cp$1$data" $disk/var/lib/
    on 1 lodestone restore member prod --kubeadm --only-node-files --member "cp$1" --root /srv/trial "${storage[@]}" &&
        diff -rq -x kubelet.conf "cp$1/etc/kubernetes" $disk/etc/kubernetes &&
        diff -rq -x pki "cp$1/var/lib/kubelet" $disk/var/lib/kubelet
}

# Types the commands of the numbered steps in `said`, each on the nodes that its step names.
follow_steps() { # N
    local steps step command node nodes
    mapfile -t steps < <(grep '^[0-9]*\. ' said)
    for step in "${steps[@]}"; do
        nodes=$(grep -oP ' On \K[^`]*' <<<"$step" | grep -oP 'cp\K\d') || nodes=$1
        while read -r command; do
            for node in $nodes; do
                echo "cp$node\$ $command"
                eventually on "$node" bash -o pipefail -c "$command" </dev/null
            done
        done < <(grep -oP '\x60[^\x60]+\x60' <<<"$step" | tr -d '`')
    done
}

has_no_steps() { # N
    recover "$1" prod "${storage[@]}" --dry-run
    equal "the steps that are left" "$(grep '^[0-9]*\. ' said)" ''
}

# Guides for a failed node often begin with the deletion of its Node, which then returns without its marks.
story_node_deleted() {
    kubectl 2 delete node cp2
    erase 2
    undisturbed 1 3 recover 2 prod "${storage[@]}"
    eventually kubectl 2 get node cp2
    has_marks 2 2 && echo "the Node has not lost its marks" && false
    follow_steps 2
    has_no_steps 2
}

# As until 1.32, kubeadm keeps the socket of the container runtime in an annotation, and gives each kubelet the endpoint.
before_endpoint_moves() {
    endpoint=10.0.0.11:6443
    api_servers=(1 2)
    feature_gates='NodeLocalCRISocket: false, ControlPlaneKubeletLocalMode: false'
}

# Without a load balancer, all of Kubernetes has the address of the first node.
story_endpoint_moves() {
    local name n
    story_link_nodes
    for n in 1 2 3; do eventually has_current_files "$n"; done
    kubectl 2 -n kube-system create configmap network --from-literal server=10.0.0.11
    kubectl 2 -n kube-system create configmap similar --from-literal server=10.0.0.110
    erase 1 10.0.0.21
    kubectl 2 delete node cp1
    undisturbed 2 3 recover 1 prod "${storage[@]}"
    shows 'change them where you manage them: configmaps kube-system/network\.' cat said
    for name in cluster-info kube-proxy kubeadm-config 'apiserver.crt of cp2'; do shows "$name" cat said; done
    follow_steps 1
    endpoint=10.0.0.21:6443
    kubectl 1 -n kube-system delete configmap network
    equal "objects with the former address" \
        "$(kubectl 1 get configmaps,daemonsets,deployments --all-namespaces -o yaml | grep -w 10.0.0.11)" ''
    equal "files with the former address" \
        "$(grep -rw 10.0.0.11 cp?/etc/kubernetes cp?/var/lib/kubelet | grep -v initial-cluster)" ''
    for n in 1 2 3; do eventually on "$n" kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes; done
    has_no_steps 1
    restore_controller
}

has_marks() { # N N-OF-AN-API-SERVER
    kubectl "$2" get node "cp$1" -o json | jq -e --arg role "$role" --arg gates "$feature_gates" '
        .metadata.labels[$role] == "" and any(.spec.taints[]?; .key == $role and .effect == "NoSchedule") and
        ($gates == "" or .metadata.annotations["kubeadm.alpha.kubernetes.io/cri-socket"] != null)'
}

# Follows any story: the Nodes have their marks, kubeadm renews all certificates, and a fourth node joins and leaves.
story_kubeadm_goes_on() {
    local n server=${api_servers[0]}
    for n in 1 2 3; do
        has_marks "$n" "$server"
        touch renewal
        on "$n" kubeadm certs renew all >kubeadm.log 2>&1
        equal "what kubeadm misses on cp$n" "$(grep -iE 'missing|error' kubeadm.log | grep -v super-admin)" ''
        equal "certificates of cp$n that were not renewed" \
            "$(find "cp$n/etc/kubernetes/pki" -name '*.crt' ! -name '*ca.crt' ! -newer renewal)" ''
    done
    give_images "$server" kube-controller-manager
    new_machine 4
    kubeadm_join 4 "$server"
    take_images "$server" kube-controller-manager
    has_marks 4 "$server"
    has_all_writes 4
    shows 'cp4, https://10.0.0.14:2380, https://10.0.0.14:2379, false' ctl 4 member list
    on 4 kubeadm reset phase remove-etcd-member >kubeadm.log 2>&1
    power_off 4
    unset 'address[4]'
    kubectl "$server" delete node cp4
}
