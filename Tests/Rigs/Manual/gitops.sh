# shellcheck shell=bash disable=SC2154
# The year of docs/gitops.md, on the machine of story.sh.

export KUBECONFIG=/var/lib/lodestone/kubeconfig
unset -f mv

# Keeps what the pipeline prints, to compare it with the page.
lodestone() {
    case $1 in
        apply | diff) "$program" "$@" 2>&1 | tee -a "$scratch/printed" ;;
        *) "$program" "$@" ;;
    esac
}

# Whether the pipeline has printed each line of the output that a section shows.
printed_example() { # HEADING
    local example
    example=$(awk -v heading="## $1" '/^## / { here = $0 == heading }
        /^```/ { plain = !open && $0 == "```"; open = !open; next } here && plain' "$project/docs/gitops.md" |
        sed "/^\.\.\.$/d; s/3\.5\.16/${older##*-}/g; s/3\.5\.30/${newer##*-}/g")
    [ -n "$example" ]
    if grep -vxFf "$scratch/printed" <<<"$example"; then echo "these lines were not printed" && return 1; fi
}

# Each record of the folder, with what an apply can change in it.
records() {
    lodestone get ec,eg,em,etcdrollouts -l repo=fleet -o json |
        jq -cS '.items[] | [.kind, (.metadata | .name, .uid, .generation, .labels), .spec]'
}

# A second apply changes nothing, and kubectl accepts the manifests.
settled() {
    local manifests=site.yaml before output
    [ -e site.yaml ] || manifests=fleet
    before=$(records)
    output=$(lodestone diff -f $manifests --prune -l repo=fleet) || { echo "$output" && return 1; }
    output=$("$program" apply -f $manifests --prune -l repo=fleet)
    if grep -v ' unchanged$' <<<"$output"; then return 1; fi
    output=$(kubectl apply -f $manifests --dry-run=server 2>&1) || { echo "$output" && return 1; }
    [ "$(records)" = "$before" ]
}

# Runs etcdctl at the gateway's address, with the certificates of a cluster.
shop() ( # CLUSTER ARGUMENT...
    eval "$(lodestone endpoints "$1" --env)"
    [[ $ETCDCTL_ENDPOINTS == *:12379 ]] && etcdctl "${@:2}"
)

# Whether the members of clusters run a version.
run_version() { # FOLDER CLUSTER...
    local name
    for name in "${@:2}"; do
        [ "$(lodestone get ec "$name" -o 'jsonpath={.status.members[*].version}')" = "${1##*-}" ] || return 1
    done
}

# Whether the folder contains a text, which shows which block of a section has run.
has() { grep -qr "$1" fleet; }

after_gitops_create_a_cluster() {
    settled
    shop orders put /prices/tea 3
}

after_gitops_import_a_cluster() {
    confirm_key prod
    settled
    shows /var/backups/etcd lodestone get ec prod -o 'jsonpath={.spec.backup.storage.path}'
    orders=$(records | grep '"EtcdCluster","orders"')
}

after_gitops_share_settings_with_kustomize() {
    settled
    shows "$orders" records
    run_version "$older" orders staging
}

after_gitops_upgrade_in_waves() {
    grep -q 'etcdrollout/fleet created' "$scratch/printed" || return 0
    printed_example 'Upgrade in waves'
    settled
    run_version "$newer" orders staging
    # Each cluster makes a backup when its turn begins.
    lodestone get eb -o json | jq -e '[.items[] | select(.metadata.name | contains("-upgrade-"))] |
        sort_by(.metadata.creationTimestamp) | map(.spec.clusterRef.name) == ["staging", "orders"]'
}

after_gitops_move_a_cluster() {
    settled
    if has approved; then
        shows 3 shop orders2 get /prices/tea --print-value-only
        shop orders2 put /prices/coffee 4
        shows 4 lodestone value orders2 /prices/coffee
    fi
}

after_gitops_revert_a_commit() {
    settled
    if [ -e old.yaml ]; then
        printed_example 'Revert a commit'
        run_version "$newer" orders2 staging
    else
        [ "$(grep -c '^etcdgateway/shop configured$' "$scratch/printed")" = 2 ]
        shows Leader lodestone get eg shop -o 'jsonpath={.spec.routing}'
    fi
}

after_gitops_remove_a_cluster() {
    settled
    if ! has orders.yaml; then
        lodestone wait ec/orders em/move --for delete --timeout 2m
        shows orders lodestone undelete
    fi
}

# The machine is lost with all that the controller has started, but the storage and the kubeadm node remain.
before_gitops_rebuild_the_site() {
    local pids
    eventually shows 4 lodestone value orders2 /prices/coffee --at-revision \
        "$(shop orders2 get /prices/coffee -w json | jq .header.revision)"
    pids=$(lodestone get ec,eg -o json | jq '.items[].status | .. | .pid? | numbers')
    stop controller KILL
    # The member of a trial restore may have ended.
    xargs kill -KILL <<<"$pids" || true
    mv /var/lib/lodestone /var/lib/lodestone.lost
    systemctl start lodestone
    lodestone wait --for ready --timeout 2m
}

after_gitops_rebuild_the_site() {
    local before
    settled
    shows $'4\n3' shop orders2 get /prices/ --prefix --print-value-only
    before=$(records)
    kubectl apply -k fleet
    [ "$(records)" = "$before" ]
    settled
}
