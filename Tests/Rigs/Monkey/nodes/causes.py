"""The steps that provoke a cause of the diagnosis on the machine of an imported member."""
import contextlib
import os
import random
import shutil
from collections.abc import Callable, Iterator

from etcd import Etcd, below
from life import Life
from nodes.diagnosis import Cause, treat
from nodes.nights import check_untouched, settled_voters
from system import shell, within


def provoking(provoke: Callable[[Life, random.Random, dict], Iterator[Cause]]) -> Callable:
    """Makes a step of a generator that yields its cause, and continues after the remedy. Mostly the leader suffers."""
    def step(life: Life, chance: random.Random) -> None:
        if not (voters := settled_voters(life, chance)):
            return
        leader = life.imported.insist(Etcd.leader)
        if chance.random() < 0.5:
            voters.sort(key=lambda member: member['id'] != leader)
        victim = voters[0]
        life.log(f'  victim: {victim["name"]}, {"leader" if victim["id"] == leader else "follower"}')
        life.troubles.add('cause')
        for cause in provoke(life, chance, victim):
            treat(life, chance, victim['name'], cause)
        life.trouble('cause', 0)
        check_untouched(life, voters[1:])
    return step


def change_members(life: Life, method: str, *fields: tuple, is_done: Callable[[list[dict]], bool]) -> None:
    """etcd refuses a change for some seconds after a start or another change."""
    def attempt(etcd: Etcd) -> bool:
        etcd.revision()
        return is_done(etcd.members()) or bool(etcd.call(f'Cluster/{method}', *fields))
    if not life.imported.insist(attempt):
        raise RuntimeError(f'etcd refuses {method}')


def remove(life: Life, victim: dict) -> None:
    change_members(life, 'MemberRemove', (1, victim['id']),
                   is_done=lambda listed: all(member['id'] != victim['id'] for member in listed))


@provoking
def step_stop_service(life: Life, _: random.Random, victim: dict) -> Iterator[Cause]:
    life.imported.machine(victim['name']).service_does('stop')
    yield Cause('MemberStopped')


@provoking
def step_fill_disk(life: Life, chance: random.Random, victim: dict) -> Iterator[Cause]:
    """etcd serves until its database has to grow."""
    cluster = life.imported
    volume = cluster.volume(cluster.number(victim['name']))

    def resize(size: object) -> bool:
        return shell('mount', '-o', f'remount,size={size}', volume, check=False).returncode == 0
    if not within(10, lambda: resize(shutil.disk_usage(volume).used + (1 << 20)), 0.1):
        raise RuntimeError(f'{volume} does not shrink')
    with contextlib.suppress(OSError), open(f'{volume}/other', 'wb') as file:
        file.write(bytes(shutil.disk_usage(volume).total))
    for number in range(chance.choice([0, 100, 100])):
        if not cluster.ask(victim['name'], lambda etcd: etcd.put(f'growth/{number}', 'x' * 16000), 3):
            break
    yield Cause('NodeDiskFull', is_obstacle=True, by_hand=lambda: resize('6g'))
    os.remove(f'{volume}/other')
    cluster.insist(lambda etcd: etcd.call('KV/DeleteRange', *below('growth/')))


@provoking
def step_take_port(life: Life, chance: random.Random, victim: dict) -> Iterator[Cause]:
    machine = life.imported.machine(victim['name'])
    port = victim[f'listen-{chance.choice(["client", "peer"])}-urls'].rsplit(':', 1)[1]
    machine.service_does('stop')
    machine.run(f'setsid -f python3 -m http.server --bind 127.0.0.1 --directory /run/systemd {port} &>/dev/null')
    if not within(30, lambda: machine.run(f': </dev/tcp/127.0.0.1/{port}').returncode == 0, 0.2):
        raise RuntimeError(f'port {port} stays free')
    machine.service_does('start')
    yield Cause('PortTaken', is_obstacle=True)


@provoking
def step_leave_force_flag(life: Life, chance: random.Random, victim: dict) -> Iterator[Cause]:
    """The restart at the end shows whether the flag is really off."""
    machine = life.imported.machine(victim['name'])
    if chance.random() < 0.5:
        machine.service_does('stop')
    machine.set_variable('ETCD_FORCE_NEW_CLUSTER', 'true')
    yield Cause('FlagsDangerous')
    machine.service_does('restart')


@provoking
def step_stale_peer_url(life: Life, _: random.Random, victim: dict) -> Iterator[Cause]:
    stale = life.imported.peer(1000 + life.imported.number(victim['name']))
    change_members(life, 'MemberUpdate', (1, victim['id']), (2, stale.encode()),
                   is_done=lambda listed: any(member['peer'] == stale for member in listed))
    yield Cause('PeerURLStale')


@provoking
def step_remove_member(life: Life, _: random.Random, victim: dict) -> Iterator[Cause]:
    remove(life, victim)
    yield Cause('MemberRemoved', has_good_data=False)


@provoking
def step_forget_learner(life: Life, _: random.Random, victim: dict) -> Iterator[Cause]:
    """The owner replaces the member by hand, and forgets the last step."""
    cluster, peer = life.imported, victim['initial-advertise-peer-urls']
    machine = cluster.machine(victim['name'])
    machine.service_does('stop')
    remove(life, victim)
    shutil.rmtree(f'{victim["data-dir"]}/member')
    change_members(life, 'MemberAdd', (1, peer.encode()), (2, 1),
                   is_done=lambda listed: any(member['peer'] == peer for member in listed))
    machine.set_variable('ETCD_INITIAL_CLUSTER', ','.join(f'a-{n}={cluster.peer(n)}' for n in cluster.services))
    machine.set_variable('ETCD_INITIAL_CLUSTER_STATE', 'existing')
    machine.service_does('start')
    yield Cause('LearnerNotPromoted')


@provoking
def step_expire_certificate(life: Life, _: random.Random, victim: dict) -> Iterator[Cause]:
    """Only with TLS. The restart ends the connections that were made with the former certificate."""
    if certificate := victim.get('cert-file'):
        cluster = life.imported
        machine = cluster.machine(victim['name'])
        machine.service_does('stop')
        request = shell('openssl', 'req', '-new', '-key', victim['key-file'], '-subj', '/CN=etcd',
                        '-addext', 'subjectAltName=IP:127.0.0.1').stdout
        shell('openssl', 'x509', '-req', '-copy_extensions', 'copy', '-days', '0', '-out', certificate,
              '-CA', f'{cluster.folder}/ca.crt', '-CAkey', f'{cluster.folder}/ca.key', text=request)
        machine.service_does('start')
        yield Cause('CertificateNotValid', is_obstacle=True, by_hand=lambda: (
            cluster.issue(victim['name']), machine.service_does('restart')))
