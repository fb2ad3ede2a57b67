"""A cluster that its owner runs, and changes without Lodestone."""
import contextlib
import os
from collections.abc import Callable
from typing import Any

from etcd import PASSWORD, Etcd
from lab import SetUpFailed
from nodes.machine import NEIGHBOUR, Machine
from system import mount_memory, shell, within

REQUEST = ['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
           '-days', '365']


class ImportedCluster:
    def __init__(self, lab, plan):
        self.lab, self.plan = lab, plan
        self.scheme = 'https' if 'tls' in plan.features else 'http'
        self.folder = f'{lab.root}/imported'
        self.services = {}
        os.mkdir(self.folder)
        shell(*REQUEST, '-subj', '/CN=authority', '-keyout', f'{self.folder}/ca.key', '-out', f'{self.folder}/ca.crt',
              '-addext', 'keyUsage=keyCertSign')
        self.issue('tls')
        for number in range(plan.size):
            self.start(number, range(plan.size), 'new')
        if not self.insist(Etcd.revision):
            raise SetUpFailed('etcd does not start')
        self.login = []
        if 'users' in plan.features:
            with Etcd(self.url(0), self.folder) as etcd:
                etcd.call('Auth/RoleAdd', (1, b'root'))
                for user in (b'root', b'app'):
                    etcd.call('Auth/UserAdd', (1, user), (2, PASSWORD.encode()))
                    etcd.call('Auth/UserGrantRole', (1, user), (2, b'root'))
                etcd.call('Auth/AuthEnable')
            with open(f'{self.folder}/password', 'w') as file:
                file.write(PASSWORD)
            self.login = ['--user', 'root', '--password-file', file.name]
        lab.require(*self.import_command(), '--drill=false')

    def issue(self, name):
        """Writes a new certificate; returns the options that name it."""
        ca, own = f'{self.folder}/ca', f'{self.folder}/{name}'
        shell(*REQUEST, '-subj', '/CN=etcd', '-keyout', f'{own}.key', '-out', f'{own}.crt', '-CA', f'{ca}.crt',
              '-CAkey', f'{ca}.key', '-addext', 'subjectAltName=IP:127.0.0.1', '-addext', 'basicConstraints=CA:false')
        return ['--cacert', f'{ca}.crt', '--cert', f'{own}.crt', '--key', f'{own}.key']

    def import_command(self):
        certificate = self.issue('client') if self.scheme == 'https' else []
        return ['import', 'a', '--endpoints', self.url(min(self.services)), *self.login, *certificate, '--wait=false']

    def url(self, number):
        return f'{self.scheme}://127.0.0.1:{12000 + number}'

    @staticmethod
    def peer(number):
        return f'http://127.0.0.1:{13000 + number}'

    def volume(self, number: int) -> str:
        return f'{self.folder}/volume-{number}'

    def directory(self, number):
        return f'{self.volume(number)}/members/default/a/a-{number}'

    def access(self):
        return [self.url(number) for number in list(self.services)], self.folder

    def start(self, number, members, state):
        flags = {'name': f'a-{number}', 'data-dir': self.directory(number),
                 'listen-client-urls': self.url(number), 'advertise-client-urls': self.url(number),
                 'listen-peer-urls': self.peer(number), 'initial-advertise-peer-urls': self.peer(number),
                 'auto-compaction-retention': '1h', 'bcrypt-cost': 4}
        if self.scheme == 'https':
            _, authority, _, certificate, _, key = self.issue(f'a-{number}')
            flags.update({'trusted-ca-file': authority, 'cert-file': certificate, 'key-file': key,
                          'client-cert-auth': 'true'})
        mount_memory(self.volume(number))
        self.services[number] = Machine(
            f'{self.folder}/machine-{number}', f'{self.lab.out}/imported-{number}',
            [f'{os.environ["ETCD_DIR"]}/{self.plan.version}/etcd', *(f'--{k}={v}' for k, v in flags.items())],
            {'ETCD_INITIAL_CLUSTER': ','.join(f'a-{member}={self.peer(member)}' for member in members),
             'ETCD_INITIAL_CLUSTER_STATE': state})

    @staticmethod
    def number(name: str) -> int:
        return int(name.removeprefix('a-'))

    def names(self) -> list[str]:
        return [f'a-{number}' for number in sorted(self.services)]

    def machine(self, name):
        return self.services[self.number(name)]

    def connect(self, name: str, timeout: float = 8) -> Etcd:
        """This also reaches a machine that is cut off."""
        return Etcd(self.url(self.number(name)), self.folder, 'root' if self.login else None, timeout, NEIGHBOUR)

    def ask(self, name: str, work: Callable[[Etcd], Any], timeout: float = 8) -> Any:
        """None if the member does not answer."""
        with contextlib.suppress(OSError), self.connect(name, timeout) as etcd:
            return work(etcd)

    def stop(self):
        while self.services:
            self.services.popitem()[1].kill()

    def insist(self, work):
        """Repeats work(etcd) at the members until its result is true."""
        def attempt():
            for url in self.access()[0]:
                with contextlib.suppress(OSError), Etcd(url, self.folder, 'root') as etcd:
                    return work(etcd)
        return within(90, attempt)


def step_owner_replaces(life, chance):
    """A member leaves, and one with another name and address joins."""
    cluster = life.imported
    if life.troubles & {'stop', 'block'} or len(life.voters()) < 3:
        return
    old, new = chance.choice(sorted(cluster.services)), max(cluster.services) + 1

    def replace(etcd):
        etcd.revision()
        listed = {member['peer']: member['id'] for member in etcd.members()}
        if cluster.peer(old) in listed:
            etcd.call('Cluster/MemberRemove', (1, listed[cluster.peer(old)]))
        return cluster.peer(new) in listed or etcd.call('Cluster/MemberAdd', (1, cluster.peer(new).encode()))
    life.log(f'  a-{new} replaces a-{old}')
    cluster.services.pop(old).kill()
    if not cluster.insist(replace):
        raise RuntimeError('etcd refuses the new member')
    cluster.start(new, [*cluster.services, new], 'existing')
    within(60, life.voters)


def step_owner_renews(life, _):
    """The owner repeats the import; with TLS, it has a new client certificate."""
    life.lab.run(*life.imported.import_command())


def step_owner_compacts(life, _):
    with contextlib.suppress(OSError), life.connect() as etcd:
        etcd.call('KV/Compact', (1, etcd.revision()))
        etcd.call('Maintenance/Defragment')
