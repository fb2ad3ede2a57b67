"""An etcd of one member, and a ledger of all that was written to it."""
import contextlib
import dataclasses
import os

from clock import DAY, MINUTE
from etcd import Etcd, encode, revision_of
from system import Service, etcd_versions, shell, within

PLAIN_URL, TLS_URL = 'http://127.0.0.1:2379', 'https://127.0.0.1:2479'


@dataclasses.dataclass
class Entry:
    revision: int
    changes: dict  # None deletes a key.
    sent: float
    seen: float  # A recording controller has received the change by then.


class Cluster:
    def __init__(self, clock, chance, log):
        self.clock, self.chance, self.ledger = clock, chance, []
        self.compacts, self.next_compaction = True, None
        for name, days in ('ca', 36500), ('server', 36500), ('client', 365):
            self.issue_certificate(name, days)
        # Time is skipped only while etcd is idle, so its own timers are slow.
        flags = {'data-dir': 'etcd', 'listen-client-urls': f'{PLAIN_URL},{TLS_URL}', 'advertise-client-urls': TLS_URL,
                 'cert-file': 'server.crt', 'key-file': 'server.key', 'trusted-ca-file': 'ca.crt',
                 'heartbeat-interval': 200, 'log-level': 'error'}
        self.service = Service([f'{os.environ["ETCD_DIR"]}/{etcd_versions()[0]}/etcd',
                                *(f'--{name}={value}' for name, value in flags.items())], log, {'GOMAXPROCS': '1'},
                               own_session=False)
        if not within(120, self.connect, 0.1):
            raise TimeoutError('etcd does not start')

    def connect(self):
        with contextlib.suppress(OSError):
            self.etcd = Etcd(PLAIN_URL, timeout=120)
            return self.etcd.revision()

    def issue_certificate(self, name, days=365):
        """It is valid for etcd, and for so many days by the controller's clock."""
        signed = ['-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', 'subjectAltName=IP:127.0.0.1',
                  '-addext', 'basicConstraints=CA:FALSE']
        earlier_clock = map('='.join, self.clock.environment.items()) if self.clock.ahead < 0 else []
        shell('env', *earlier_clock, 'openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256',
              '-nodes', '-days', str(days + max(0, int(self.clock.ahead / DAY))), '-subj', f'/CN={name}',
              '-keyout', f'{name}.key', '-out', f'{name}.crt', *([] if name == 'ca' else signed))

    def write(self, changes):
        """Makes one revision."""
        steps = [(3, encode((1, key.encode()))) if value is None
                 else (2, encode((1, key.encode()), (2, value.encode()))) for key, value in changes.items()]
        sent = self.clock.now()
        revision = revision_of(self.etcd.call('KV/Txn', *((2, encode(step)) for step in steps)))
        self.ledger.append(Entry(revision, changes, sent, self.clock.now()))
        return self.ledger[-1]

    def work(self):
        """Renews a Lease object, sometimes changes a Pod, and compacts every five minutes, as Kubernetes does."""
        changes, chance = {'/app/leases/leader': str(len(self.ledger))}, self.chance
        if chance.random() < 0.3:
            changes[f'/app/pods/{chance.randrange(20)}'] = chance.choice([None, chance.randbytes(30).hex() * 4])
        entry = self.write(changes)
        self.next_compaction = old = self.next_compaction or entry
        # After a long skip, a change from five minutes ago can be the last one.
        if self.compacts and entry.sent - old.sent >= 5 * MINUTE and entry.revision - old.revision >= 50:
            self.etcd.call('KV/Compact', (1, old.revision))
            self.next_compaction = entry
        return entry

    def state(self, revision):
        """{key: (value, revision of its last change)}"""
        keys = {key: (value, entry.revision) for entry in self.ledger if entry.revision <= revision
                for key, value in entry.changes.items()}
        return {key: found for key, found in keys.items() if found[0] is not None}

    def revisions_at(self, second):
        """The revisions that this second can mean: one, unless a change was under way."""
        return range(max(entry.revision for entry in self.ledger if entry.seen < second),
                     max(entry.revision for entry in self.ledger if entry.sent < second + 1) + 1)
