# shellcheck shell=bash
# Machines in namespaces. Source this file as root, call `isolate "$@"`, and then `start_site EXECUTABLE EMPTY-DIRECTORY`.
#
# The machine N has the name cpN, the address 10.0.0.1N, and its own systemd, /etc, /opt, /srv, /usr/local/bin and /var.
# Its disk is $scratch/cpN. All machines have the storage /mnt/vault, and work in the unpacked archive, /mnt/archive.
# The first argument of most functions is N. Everything ends with the script.
rig=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
project=${rig%/Tests/Rigs/Nodes}
companions=$project/.build-companions
declare -a address=() first_process=() parent=() cable=()
# The machines whose kubelet has the image of kube-apiserver.
api_servers=()
kubernetes=v1.34.0

# Starts the script again in namespaces that have no way out.
isolate() {
    local name kept=() code=0
    [ "$$" != 1 ] || return 0
    for name in "${!NODES_@}"; do kept+=("$name=${!name}"); done
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin AWS_EC2_METADATA_DISABLED=true "${kept[@]}" setpriv --pdeathsig KILL \
        unshare --mount --net --pid --fork --kill-child --mount-proc bash "$0" "$@" || code=$?
    "$rig/machine" sweep
    exit "$code"
}

# Repeats a command until it succeeds, for five minutes at most.
eventually() {
    local deadline=$((SECONDS + 300)) start=$SECONDS
    until "$@" >"$scratch/attempt.log" 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "never succeeded: $*" && cat "$scratch/attempt.log" && return 1; }
        sleep $((1 + (SECONDS - start) / 15))
    done
}

shows() { # PATTERN COMMAND...
    local output
    output=$("${@:2}" 2>&1) || { echo "$output" && return 1; }
    [[ $output =~ $1 ]] || { echo "\"$1\" is not in: $output" && return 1; }
}

start_site() { # EXECUTABLE EMPTY-DIRECTORY
    [ "$$" = 1 ] || { echo "call isolate first" && exit 2; }
    scratch=$(readlink -f "$2")
    export HOME=$scratch/home
    mount -t tmpfs none "$scratch"
    mkdir -p "$HOME" "$scratch"/{images,mnt/vault}
    "$project/scripts/portable" "$1" "$scratch/mnt/archive"
    cp -a /etc "$scratch/etc"
    rm -rf "$scratch"/etc/{kubernetes,lodestone,rancher,etcd*,default/etcd,ssl/etcd,hosts,hostname,init.d,machine-id,systemd}
    mkdir -p "$scratch/etc/systemd/system"
    echo '127.0.0.1 localhost' >"$scratch/etc/hosts"
    printf '%s\n' '[Unit]' StartLimitIntervalSec=0 '[Service]' "ExecStart=$rig/stand-ins/kubelet" Restart=always RestartSec=5 \
        '[Install]' WantedBy=multi-user.target >"$scratch/etc/systemd/system/kubelet.service"
    # The timer of a node elapses only when a story asks for it.
    printf '%s\n' '[Timer]' OnCalendar= OnActiveSec=1y |
        install -Dm 644 /dev/stdin "$scratch/etc/systemd/system/lodestone-node-sync.timer.d/rig.conf"
    mount -t tmpfs -o mode=755 none /run
    ip link set lo up
    ip link add name site address 02:00:00:00:00:01 type bridge
    ip address add 10.0.0.1/24 dev site
    ip link set site up
    use_etcd "${NODES_ETCD:-$("$project/scripts/find-etcd" 3.5.30)}"
    cd "$scratch" || exit
}

# Gives the kubelets the image of an etcd, and makes it the `version` that is installed from now on.
use_etcd() { # FOLDER
    version=$("$1/etcd" --version | sed -n 's/^etcd Version: //p')
    programs=$scratch/images/etcd:$version-0
    mkdir -p "$programs"
    cp -nL "$1"/etcd* "$programs/"
}

has_api_server() { [[ " ${api_servers[*]} " == *" $1 "* ]]; }

# The kubelet runs these programs of Kubernetes until their images are taken, or the machine loses its power.
give_images() { # N PROGRAM...
    local name
    for name in "${@:2}"; do ln -sfn "$companions/kubernetes" "$scratch/cp$1/run/images/$name:$kubernetes"; done
}

take_images() { # N PROGRAM...
    local name
    for name in "${@:2}"; do rm "$scratch/cp$1/run/images/$name:$kubernetes"; done
}

on() {
    nsenter --target "${first_process[$1]}" --mount --net --pid --uts --ipc --cgroup --wdns=/mnt/archive \
        env "PATH=/usr/local/bin:$PATH" "${@:2}"
}

# The end of the journal of each machine, also of one that is off.
show_journals() {
    local journal
    for journal in "$scratch"/cp?/var/log/journal; do
        echo "==> $journal <==" && journalctl --directory "$journal" --lines 8 --no-pager --quiet
    done
}

# Runs in the first process of a machine, before systemd. As on a real node, no etcd is on the PATH.
prepare_machine() { # NAME SCRATCH PROJECT
    local path
    hostname "$1"
    exec 4<"$2" 5<"$3"
    mount --bind "$2/mnt" /mnt
    for path in etc opt srv usr/local/bin run var/lib var/log var/tmp tmp; do
        mount --no-canonicalize --rbind "/proc/self/fd/4/$1/$path" "/$path"
    done
    # These mounts can hide the disks, and a checkout with the stand-ins and the companions.
    [ -e "$2/$1" ] || mount --mkdir --no-canonicalize --rbind /proc/self/fd/4 "$2"
    [ -e "$3/Package.swift" ] || mount --mkdir --no-canonicalize --bind --read-only /proc/self/fd/5 "$3"
    exec 4<&- 5<&-
    for path in /usr/bin/etcd*; do [ ! -e "$path" ] || mount --bind /dev/null "$path"; done
    echo >/run/prepared
    read -r </run/connected
}

power_on() {
    local disk=$scratch/cp$1 link=cp$1-$SECONDS deadline=$((SECONDS + 120))
    rm -rf "$disk"/{run,tmp,var/tmp}
    mkdir -p "$disk/run/images"
    mkdir -m 1777 "$disk"/{tmp,var/tmp}
    mkfifo "$disk"/run/{prepared,connected}
    ln -s "$scratch"/images/* "$disk/run/images/"
    ! has_api_server "$1" || give_images "$1" kube-apiserver
    "$rig/machine" boot "$(declare -f prepare_machine); prepare_machine cp$1 $scratch ${project@Q}" --net \
        >>"$scratch/machines.log" 2>&1 3>&- &
    parent[$1]=$!
    read -rt 120 <>"$disk/run/prepared"
    first_process[$1]=$(pgrep -P "$!")
    # The same address has the same MAC, so that no neighbour remembers a wrong one.
    ip link add name "$link" master site up type veth peer name eth0 netns "${first_process[$1]}" \
        address "02:00:00:00:00:${address[$1]##*.}"
    cable[$1]=$link
    on "$1" ip -batch - <<END
link set lo up
link set eth0 up
address add ${address[$1]}/24 dev eth0
route add default via 10.0.0.1
END
    echo >"$disk/run/connected"
    until on "$1" systemctl is-active --quiet basic.target 2>/dev/null; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "cp$1 does not boot" && return 1; }
        sleep 0.1
    done
}

# Runs the service of the timer of a node.
elapse_timer() { on "$1" systemctl is-active --quiet lodestone-node-sync.timer && on "$1" systemctl start lodestone-node-sync; }

unplug() { ip link set "${cable[$1]}" nomaster; }
plug_in() { ip link set "${cable[$1]}" master site; }

power_off() { # N...
    local n
    for n; do ip link delete "${cable[n]}" && kill -s KILL "${first_process[n]}"; done
    for n; do
        wait "${parent[n]}" 2>/dev/null || true
        unset 'first_process[n]'
    done
}

# Starts a machine with an empty disk. A former one of that name is lost.
new_machine() { # N [ADDRESS]
    local disk=$scratch/cp$1
    [ -z "${first_process[$1]:-}" ] || power_off "$1"
    address[$1]=${2:-10.0.0.1$1}
    echo "${address[@]}" >"$scratch/addresses"
    ! mountpoint -q "$disk/srv/etcd" || umount "$disk/srv/etcd"
    rm -rf "$disk"
    mkdir -p "$disk"/{opt,srv,usr/local/bin,var/lib,var/log}
    cp -a "$scratch/etc" "$disk/"
    ln -s /mnt/archive/bin/lodestone "$companions"/{kubernetes/kubeadm,kubectl-1.33/kubectl} "$disk/usr/local/bin/"
    power_on "$1"
}
