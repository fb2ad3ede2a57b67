# shellcheck shell=bash disable=SC2154
# The story of docs/recipe-tenant.md, for the script `run`.

# The tenant has the role `edit` in one namespace.
kubectl() { command kubectl --as team "$@"; }

# Writes the balance, and waits until the change log has it.
write() { # VALUE
    local revision
    eventually client cart-client put balance "$1" -w json
    revision=$(tail -n 1 attempt.log | jq .header.revision)
    eventually prints "$1" lodestone value cart balance --at-revision "$revision" -n shop
}

# Whether the application's container has started with the address of the gateway.
uses_gateway() {
    curl -fsS -X POST http://127.0.0.1:1080/sync
    grep 'connecting to https://shop-cart-gateway' "$LODESTONE_RIG"/logs/cart-*.watch.log
}

helm install cart "$project/manifests/helm/sample-app" -n shop --kube-as-user team --wait \
    --set image.repository=registry.example/etcd,shellImage=registry.example/lodestone:1,etcd.size=1 \
    --set "image.tag=v$version,etcd.version=$version"
lodestone wait ec/cart -n shop --for condition=Logged --timeout 3m
follow
eventually uses_gateway

# No backup has the good value, so it must come from the change log.
write good
yesterday=$(date -u +%FT%T.%3NZ)
write damaged

follow 2026-11-21T14:00:00Z "$yesterday"
eventually prints good client cart2-client get balance --print-value-only
eventually prints damaged client cart-client get balance --print-value-only

follow
eventually prints good client cart-client get balance --print-value-only
eventually prints damaged lodestone value cart balance -n shop
kubectl -n shop wait ec/cart2 --for condition=Logged --timeout 3m
