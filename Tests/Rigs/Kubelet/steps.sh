# shellcheck shell=bash disable=SC2154
# The steps of Tests/Rigs/Kubelet/story, in their order. Source this file after guest.sh.
# The deadlines are long, because an emulated processor runs all Pods.

patience=1800
chart=(lodestone manifests/helm/lodestone --wait --timeout "${patience}s")

# Runs the client outside of Kubernetes, in the way that the notes of the chart show.
lodestone() { "$BUILT" "$@" --kubeconfig "$WORK/lodestone.yaml" --request-timeout 2m; }

forward() {
    if lodestone wait --for ready --timeout 20s; then return; fi
    [ ! -e "$WORK/forward.pid" ] || kill "$(cat "$WORK/forward.pid")" || true
    background kubectl port-forward service/lodestone 7420:7420
    echo $! >"$WORK/forward.pid"
    lodestone wait --for ready --timeout 1m
}

# Runs etcd's client on the node, with the cluster's Service and its Secret.
etcdctl() {
    guest "cd /srv/client && ETCDCTL_API=3 etcdctl --endpoints \$(cat service) --cacert ca.crt --cert tls.crt --key tls.key" \
        --dial-timeout 1m --command-timeout 1m "$@"
}

is() { local found && found=$("${@:2}") && echo "expected: $1; found: $found" && [ "$found" = "$1" ]; }
differs() { local found && found=$("${@:2}") && [ -n "$found" ] && [ "$found" != "$1" ]; }
# The command `wait` would find each status stale, because the clock of the virtual machine falls behind.
has() {
    lodestone get ec orders -o json | jq -e --arg type "$1" \
        '.metadata.generation == .status.observedGeneration and any(.status.conditions[]; .type == $type and .status == "True")'
}
shows() { lodestone describe ec orders | grep -E "$1"; }
pod() { kubectl get pod "default-orders-$1" -o "jsonpath={$2}"; }
pods() { kubectl get pods -l app.kubernetes.io/name=etcd -o "jsonpath={.items[*]$1}"; }
members() { lodestone get ec orders -o json | jq -r "[.status.members[].$1] | join(\" \")"; }
change() {
    lodestone get ec orders -o json | jq "{apiVersion, kind, metadata: {name: \"orders\"}, spec: (.spec * $1)}" |
        lodestone apply -f -
}

# The process ID of a member's etcd on the node.
process() { guest pgrep -f -- "'^/.*etcd --name=orders-$1 '"; }

# Waits until all members serve, and checks that they are the first ones and have the first key.
serves() {
    eventually "$patience" is 'True True True' pods '.status.conditions[?(@.type=="Ready")].status'
    eventually "$patience" has Ready
    is "$(cat "$WORK/members")" members id
    eventually 600 is first etcdctl get key --print-value-only
}

enforce_limits_under_systemd() { guest /srv/node/limits; }

build_image() { guest /srv/node/images lodestone 1; }

create_strict_namespace() {
    kubectl create namespace "$1"
    kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted
    kubectl create quota all --namespace "$1" --hard requests.cpu=2,requests.memory=8Gi
    eventually 600 kubectl wait quota/all --namespace "$1" --for 'jsonpath={.status.used}'
}

install_with_two_commands() {
    create_strict_namespace fleet
    create_strict_namespace shop
    kubectl config set-context --current --namespace fleet

    helm install "${chart[@]}" --set image.repository=localhost/lodestone,image.tag=1 \
        --set "etcd.repository=localhost/etcd,etcd.versions={$older},customResources.namespaces={shop}"
    sed "s/3.5.30/$older/" manifests/samples/cluster-pods.yaml | kubectl exec -i lodestone-0 -- lodestone apply -f -
}

serve_a_client() {
    local key
    kubectl exec lodestone-0 -- lodestone kubeconfig --user tester --group lodestone:admins \
        --server https://127.0.0.1:7420 >"$WORK/lodestone.yaml"
    eventually 600 forward
    eventually "$patience" has Ready
    members id >"$WORK/members"
    for key in service ca.crt tls.crt tls.key; do
        kubectl get secret default-orders-client -o json | jq -r ".data[\"$key\"]" | base64 -d |
            guest "install -D /dev/stdin /srv/client/$key"
    done
    eventually 600 etcdctl put key first
    serves
}

install_an_application_with_its_cluster() {
    helm install cart manifests/helm/sample-app --namespace shop --wait --timeout "${patience}s" \
        --set "image.repository=localhost/etcd,image.tag=v$older,etcd.version=$older,etcd.size=1,etcd.pool=kubernetes"
    is hello greeting
    kubectl wait etcdcluster/cart --namespace shop --for condition=Ready --timeout "${patience}s"
}

# Reads the key in the application's container, with its Secret.
greeting() { kubectl exec deployment/cart --namespace shop -- /usr/local/bin/etcdctl get greeting --print-value-only; }

show_the_log_of_etcd() { eventually 600 logs shop-cart-0 'ready to serve client requests'; }
logs() { kubectl logs "$1" >"$WORK/pod.log" && grep -F "$2" "$WORK/pod.log"; }

# The cluster has data, so it outlives its resource. The later steps expect only the Pods of `orders`.
remove_the_application() {
    helm uninstall cart --namespace shop --wait --timeout "${patience}s"
    eventually 600 is '' kubectl get etcdclusters,pods --namespace shop -o name
    guest pgrep -f -- "'^/.*etcd --name=cart-0 '"
    lodestone delete ec cart --namespace shop --unprotect
    eventually "$patience" is 'default-orders-0 default-orders-1 default-orders-2' pods .metadata.name
}

back_up_and_restore_on_trial() {
    eventually "$patience" has BackupReady
    eventually "$patience" has Drilled
}

evict_a_member() {
    local address
    address=$(pod 1 .status.podIP)
    echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "default-orders-1"}}' >"$WORK/eviction"
    eventually 600 kubectl create --raw /api/v1/namespaces/fleet/pods/default-orders-1/eviction -f "$WORK/eviction"
    eventually "$patience" differs "$address" pod 1 .status.podIP
    serves
}

kill_a_container() {
    local restarts
    restarts=$(pod 2 '.status.containerStatuses[0].restartCount')
    guest "kill -9 \$(ps -o ppid= -p $(process 2))"
    eventually "$patience" differs "$restarts" pod 2 '.status.containerStatuses[0].restartCount'
    serves
}

upgrade_etcd_in_running_pods() {
    local before
    before=$(pods .metadata.uid)
    helm upgrade "${chart[@]}" --reuse-values --set "etcd.versions={$older,$newer},extraArgs={--upgrade-watch=5s}"
    eventually 600 forward
    eventually "$patience" is '0 0 0' pods '.status.ephemeralContainerStatuses[0].state.terminated.exitCode'
    eventually 600 change "{version: \"$newer\"}"
    eventually "$patience" is "$newer $newer $newer" members version
    serves
    is "$before" pods .metadata.uid
}

# Runs a command, and then waits until all Pods have a value. No two of them may be away at once.
renews_one_at_a_time() { # FIELD VALUE COMMAND [ARGUMENT]...
    local watch
    kubectl get pods -l app.kubernetes.io/name=etcd --watch --output-watch-events -o json >"$WORK/pods.json" &
    watch=$!
    "${@:3}"
    eventually 600 forward
    eventually $((2 * patience)) is "$2 $2 $2" pods "$1"
    serves
    kill "$watch"
    # shellcheck disable=SC2016
    is 1 jq -n '[foreach inputs as $event ({}; .[$event.object.metadata.name] =
        ($event.object.metadata.deletionTimestamp != null or $event.object.status.phase != "Running");
        map(select(.)) | length)] | max' "$WORK/pods.json"
}

renew_pods_for_another_image() {
    guest ctr --namespace k8s.io images tag localhost/lodestone:1 localhost/lodestone:2
    renews_one_at_a_time '.spec.containers[0].image' localhost/lodestone:2 \
        helm upgrade "${chart[@]}" --reuse-values --set image.tag=2
}

survive_a_kill_for_memory() {
    local group
    renews_one_at_a_time '.spec.containers[0].resources.limits.memory' 1Gi \
        change '{resources: {cpu: "250m", memory: "1Gi"}, storage: {quota: "256Mi"}}'
    eventually 600 shows 'ResourcesEnforced +True'
    group=/sys/fs/cgroup$(guest "sed -n 's/^0:://p' /proc/$(process 0)/cgroup")
    is $'1073741824\n25000 100000' guest cat "$group/memory.max" "$group/cpu.max"
    # A process in the container needs more memory than the limit, so the kernel kills all of them.
    guest "echo \$\$ >$group/cgroup.procs; exec dd if=/dev/zero of=/dev/null bs=1500M count=1" || true
    eventually "$patience" is OOMKilled pod 0 '.status.containerStatuses[0].lastState.terminated.reason'
    serves
    eventually 600 shows '^Out of memory +1 kill'
}

resource() { kubectl get etcdcluster/idle --namespace shop -o "jsonpath={$1}"; }

# The chart's hook releases this resource when the controller is gone. Its pool does not exist, so it gets no Pods.
leave_a_custom_resource() {
    kubectl apply --namespace shop -f - <<'END'
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata: {name: idle}
spec: {version: "3.5.30", size: 1, placement: {pool: missing}, tls: {automatic: true}}
END
    eventually 600 differs '' resource .metadata.finalizers
}

keep_data_without_the_release() {
    local before
    before=$(pods .metadata.uid)
    kubectl exec lodestone-0 -- tar -C /var/lib/lodestone/data -c keys api | tar -C "$WORK" -x
    kubectl create secret generic lodestone-keys --from-file "$WORK/keys/records.key" \
        --from-file "$WORK/api/authority.pem" --from-file "$WORK/api/admin.token"
    helm get values lodestone -o yaml >"$WORK/values.yaml"
    helm uninstall lodestone --wait
    eventually 600 kubectl wait pod/lodestone-0 --for delete
    is '' resource .metadata.finalizers
    is 'Unknown NoController' resource ".status.conditions[?(@.type=='Ready')]['status','reason']"
    eventually 600 is first etcdctl get key --print-value-only
    helm install "${chart[@]}" --values "$WORK/values.yaml" --set keys.secretName=lodestone-keys
    eventually 600 forward
    serves
    is "$before" pods .metadata.uid
    kubectl exec lodestone-0 -- test ! -e /var/lib/lodestone/data/keys/records.key
}

# A second release, whose records are in an etcd on the node. The definitions of the first release remain.
run_several_controllers() {
    local options=(several manifests/helm/lodestone --wait --timeout "${patience}s" --namespace several) leader
    helm uninstall lodestone --wait
    kubectl delete namespace shop --timeout "${patience}s"
    kubectl delete pods --all --grace-period 1
    guest systemd-run --unit records etcd --data-dir /srv/records --listen-client-urls http://10.0.2.15:2379 \
        --advertise-client-urls http://10.0.2.15:2379
    kubectl create namespace several
    kubectl config set-context --current --namespace several
    kubectl create secret generic keys --from-file "$WORK/keys/records.key" \
        --from-file "$WORK/api/authority.pem" --from-file "$WORK/api/admin.token"
    helm install "${options[@]}" --set image.repository=localhost/lodestone,image.tag=1 \
        --set 'customResources.namespaces={several},customResources.installDefinitions=false' \
        --set 'replicas=2,keys.secretName=keys,store.endpoints={http://10.0.2.15:2379}'
    eventually 600 kubectl exec several-lodestone-1 -- lodestone wait ehp/kubernetes
    leader=$(leader_seen_by 0)
    kubectl delete pod "$leader" --wait=false
    eventually 600 differs "$leader" leader_seen_by $((1 - ${leader##*-}))
    eventually "$patience" kubectl rollout status statefulset/several-lodestone
}

leader_seen_by() { kubectl exec "several-lodestone-$1" -- lodestone controller list | awk '/Leader/ { print $1 }'; }
