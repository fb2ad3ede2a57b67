# shellcheck shell=bash
# A controller, and clusters that fail on request, in a network and with processes of their own.
#
# The script that reads this file has the arguments LODESTONE ETCD_DIRECTORY OUTPUT, and keeps the further ones.
set -euo pipefail
if [ -z "${OUTAGES_INSIDE:-}" ]; then
    OUTAGES_INSIDE=1 exec unshare --net --mount --pid --fork --mount-proc --kill-child "$0" "$@"
fi
program=$(realpath "$1") tools=$(realpath "$2") work=/var/tmp
# shellcheck disable=SC2034 # for the scripts
output=$(realpath "$3")
shift 3
mount -t tmpfs -o mode=700 tmpfs "$work"
cd "$work"
ip link set lo up
unset KUBECONFIG LODESTONE_NAMESPACE "${!ETCDCTL_@}" "${!AWS_@}" http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
version=$("$tools/etcd" --version | sed -n 's/^etcd Version: //p')
mkdir bin etcd
ln -s "$program" bin/lodestone
ln -s "$tools" "etcd/$version"
export PATH=$work/bin:$tools:$PATH HOME=$work LODESTONE_KUBECONFIG=$work/data/kubeconfig AWS_EC2_METADATA_DISABLED=true

await() {
    local end=$((SECONDS + 150))
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < end)) || { echo "not reached in time: $*" >&2; exit 1; }
        sleep 1
    done
}
record() {
    printf 'apiVersion: lodestone.dev/v1alpha1\nkind: EtcdCluster\nmetadata: {name: %s}\nspec: {%s}\n' "$@" |
        lodestone apply -f - >/dev/null
}
field() { lodestone get "$1" -o json | jq -r "$2"; }
reports() { lodestone report "$1" -o json | jq -e --arg code "$2" 'any(.clusters[0].findings[]?; .code == $code)'; }

# Members that another system runs have TLS. Member M of network N is cpM, at 127.0.N.M.
url() { echo "https://127.0.$1.$2:2379"; }
at() { etcdctl --cacert cert.pem --command-timeout 20s --endpoints "$(url "$1" "$2")" "${@:3}"; }
member() {
    etcd --name "cp$2" --data-dir "$1-$2" --cert-file cert.pem --key-file key.pem --bcrypt-cost 4 \
        --quota-backend-bytes $((16 << 20)) \
        --listen-client-urls "$(url "$1" "$2")" --advertise-client-urls "$(url "$1" "$2")" \
        --listen-peer-urls "http://127.0.$1.$2:2380" --initial-advertise-peer-urls "http://127.0.$1.$2:2380" \
        --initial-cluster "cp1=http://127.0.$1.1:2380,cp2=http://127.0.$1.2:2380,cp3=http://127.0.$1.3:2380" \
        --heartbeat-interval 300 --election-timeout 3000 >>"$1-$2.log" 2>&1 &
    echo $! >"$1-$2.pid"
    disown
}
signal() { kill "-$1" "$(cat "$2-$3.pid")"; }
has_ended() { ! grep -q . "/proc/$(cat "$1-$2.pid")/cmdline"; }
leader() { field "ec/$1" '.status.leader | ltrimstr("cp")'; }
imported() {
    for number in 1 2 3; do member "$2" "$number"; done
    await at "$2" 1 put /config/colour sound-value
    { at "$2" 1 user add root:secret && at "$2" 1 user grant-role root root && at "$2" 1 auth enable; } >/dev/null 2>&1
    lodestone create secret "$1-root" --from-literal username=root --from-literal password=secret >/dev/null
    record "$1" "provider: Imported, endpoints: [\"$(url "$2" 1)\"], tls: {secretRef: {name: ca}}, $3,
        auth: {secretRef: {name: $1-root}}"
}
managed() {
    record "$1" "version: \"$version\", size: 3, tuning: {heartbeatInterval: 300ms, electionTimeout: 3s},
        tls: {enabled: false}, $2"
}
is_full() {
    for _ in {1..5}; do printf '%01000000d' 0 | at "$1" 1 --user root:secret put "/events/$RANDOM"; done
    at "$1" 1 --user root:secret alarm list | grep NOSPACE
}
# Stops a member of a network, changes a value in its database, and starts it again.
falsify() {
    signal TERM "$1" "$2"
    await has_ended "$1" "$2"
    LC_ALL=C sed -i s/sound-value/wrong-value/g "$1-$2/member/snap/db"
    member "$1" "$2"
}
has_backup() { [ "$(field "ec/$1" .status.backup.kept)" -gt 0 ]; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key.pem -out cert.pem -subj /CN=etcd \
    -days 300 -addext "subjectAltName=$(printf 'IP:%s\n' 127.0.{1..7}.{1..3} | paste -sd,)" 2>/dev/null
lodestone controller --data-dir "$work/data" --etcd-dir "$work/etcd" >controller.log 2>&1 &
lodestone wait --for ready --timeout 90s >/dev/null
lodestone create secret ca --from-file ca.crt=cert.pem >/dev/null
