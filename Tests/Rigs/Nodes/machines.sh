# shellcheck shell=bash
# Machines in namespaces. Source this file as root, call `isolate "$@"`, and then `start_site EXECUTABLE EMPTY-DIRECTORY`.
#
# The machine N has the name cpN, the address 10.0.0.1N, and its own processes, /etc, /opt, /srv, /usr/local/bin and /var.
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
    local name kept=()
    [ "$$" != 1 ] || return 0
    for name in "${!NODES_@}"; do kept+=("$name=${!name}"); done
    exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin AWS_EC2_METADATA_DISABLED=true "${kept[@]}" \
        unshare --mount --net --pid --fork --kill-child --mount-proc bash "$0" "$@"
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
    rm -rf "$scratch"/etc/{kubernetes,lodestone,rancher,etcd*,default/etcd,ssl/etcd,hosts,systemd/system}
    mkdir -p "$scratch/etc/systemd/system"
    echo '127.0.0.1 localhost' >"$scratch/etc/hosts"
    printf '[Service]\nExecStart=%s\nRestart=always\n' "$rig/stand-ins/kubelet" \
        >"$scratch/etc/systemd/system/kubelet.service"
    mount -t tmpfs -o mode=755 none /run
    [ ! -d /lib/systemd/system ] || mount -t tmpfs -o mode=755 none /lib/systemd/system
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

on() { nsenter --target "${first_process[$1]}" --mount --net --pid --uts --wd env "PATH=/usr/local/bin:$PATH" "${@:2}"; }

# Runs as the first process of a machine. As on a real node, no etcd is on the PATH.
be_machine() { # NAME SCRATCH PROJECT
    local path
    hostname "$1"
    cd "$3" || exit
    for path in etc opt srv usr/local/bin var/lib var/log run; do mount --rbind "$2/$1/$path" "/$path"; done
    mount --bind "$2/mnt" /mnt
    # These mounts hide a checkout in /opt or /srv, and with it the stand-ins and the companions.
    [ -e "$3/Package.swift" ] || mount --mkdir --no-canonicalize --bind --read-only . "$3"
    for path in /usr/bin/etcd*; do [ ! -e "$path" ] || mount --bind /dev/null "$path"; done
    cd /mnt/archive || exit
    echo >/run/booted
    sleep infinity &
    wait
}

power_on() {
    local disk=$scratch/cp$1 link=cp$1-$SECONDS
    rm -rf "$disk/run"
    mkdir -p "$disk"/run/{systemd/system,images}
    mkfifo "$disk/run/booted"
    ln -s "$scratch"/images/* "$disk/run/images/"
    ! has_api_server "$1" || give_images "$1" kube-apiserver
    unshare --mount --net --uts --pid --fork --kill-child --mount-proc \
        bash -ec "$(declare -f be_machine); be_machine cp$1 $scratch ${project@Q}" >>"$scratch/machines.log" 2>&1 &
    parent[$1]=$!
    read -rt 120 <>"$disk/run/booted"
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
    on "$1" systemctl boot
}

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
    ln -s "$rig"/stand-ins/{systemctl,journalctl} /mnt/archive/bin/lodestone "$companions"/{kubernetes/kubeadm,kubectl-1.33/kubectl} \
        "$disk/usr/local/bin/"
    power_on "$1"
}
