# shellcheck shell=bash disable=SC2154
# The story of docs/recipe-bitnami.md, for the script `run`. bitnami.yaml stands in for the chart.

old() { etcdctl --endpoints http://etcd.shop.svc.cluster.local:2379 "$@"; }
new() { client store-client "$@"; }
export ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s
root=(--user root:sesame)

# Prints all keys with their revisions, versions and leases, as they were at each revision.
states() { # old|new
    local revision
    for revision in 2 3 4 5 6; do
        "$1" "${root[@]}" get '' --prefix --rev "$revision" -w json | jq -ce '[.header.revision, .kvs]' || return 1
    done
}

sed "s/:v3.5.30$/:v$version/" "$here/bitnami.yaml" | kubectl -n shop apply -f -
kubectl -n shop rollout status statefulset/etcd --timeout 3m
eventually old endpoint health
old put /routes/a one
old put /routes/a two
old put /routes/b leased --lease "$(old lease grant 3600 | cut -d ' ' -f 2)"
old user add root:sesame
old auth enable

follow
follow
# The application works until it is stopped.
old "${root[@]}" del /routes/a
old "${root[@]}" put /routes/c last
before=$(states old)
follow
follow
eventually prints "$before" states new
# The certificate alone gives no rights, so the password is still needed.
[[ $(new get /routes/c 2>&1 || true) == *etcdserver:* ]]
follow
old "${root[@]}" put /routes/late forgotten
eventually prints forgotten new "${root[@]}" get /routes/late --print-value-only
follow
eventually new "${root[@]}" put /routes/d new
lodestone wait ec/store -n shop --for condition=Logged --timeout 3m
