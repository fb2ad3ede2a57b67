"""A migration or a standby, as its owner leads it, beside two clients that contend for a lock."""
import contextlib
import itertools
import random
import re
import threading
import time

from etcd import Etcd, encode, first
from records import condition, dig
from system import within

LEASE_SECONDS = 30
LAG_SECONDS = 45
# The printed command that accepts risks, and their names.
ACCEPTANCE = r'`lodestone (migrate \w+ [\w-]+ --accept ([\w,]+)[^`]*)`'


class Contender:
    """Uses a gateway if there is one, or with '--members' the members; it gets new addresses after a delay."""

    def __init__(self, life, options, delay):
        self.life, self.options, self.delay = life, options, delay
        self.cluster, self.agreed, self.access = life.current, time.time(), None

    def connect(self, turn):
        if self.cluster != self.life.current and time.time() - self.agreed > self.delay:
            self.cluster, self.access = self.life.current, None
        if self.cluster == self.life.current:
            self.agreed = time.time()
        if turn % 10 == 9 and self.cluster == self.life.current:  # A change of TLS waits for clients in the old way.
            self.access = self.life.access(self.cluster, *self.options) or self.access
        self.access = self.access or self.life.access(self.cluster, *self.options)
        if not self.access:
            raise ConnectionError('no endpoints')
        urls, certificates = self.access
        return Etcd(urls[turn % len(urls)], certificates, self.life.user('app'), 3)


class Contest:
    """One client takes the lock before the move and renews it. The other takes it as soon as it is free."""

    def __init__(self, move, holder, rival, seconds=LEASE_SECONDS, name='lock'):
        """Holder and rival are the options and the delay of a contender."""
        life = self.life = move.life
        self.move, self.key, self.seconds = move, f'{name}/{life.step}/', seconds
        self.holder, self.rival = Contender(life, *holder), Contender(life, *rival)
        self.lease, self.is_over, self.home = 0, False, life.current
        self.confirmed = self.controlled = time.time()

    def begin(self):
        life = self.life
        with contextlib.suppress(OSError), life.connect() as etcd:
            lease = etcd.grant(self.seconds)
            etcd.put(self.key, 'holder', lease)
            self.lease = lease
            for work in ((self.holder, self.hold), (self.rival, self.grab)):
                threading.Thread(target=life.guarded, args=[self.run, *work], daemon=True).start()

    def run(self, contender, work):
        for turn in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            try:
                with contender.connect(turn) as etcd:
                    work(etcd)
            except OSError:
                contender.access = None
            if time.time() - self.confirmed > self.seconds * 2 / 3:
                self.end('the holder has given up, because its renewals fail')
            elif time.time() - self.controlled > self.seconds * 2 / 3 and 'LeasesWithoutGateway' in self.move.accepted:
                self.end('no controller has run for most of the time to live, and the spec accepts that risk')
            elif self.life.lab.get('em'):
                self.controlled = time.time()
            time.sleep(2)

    def hold(self, etcd):
        asked = time.time()
        if first(etcd.call('Lease/LeaseKeepAlive', (1, self.lease)), 3) and etcd.keys(self.key)[1]:
            self.confirmed = asked

    def grab(self, etcd):
        self.life.judged['locks'] += self.life.current != self.home
        if etcd.keys(self.key)[1]:
            return
        key = self.key.encode()
        is_absent, put = encode((2, 1), (3, key), (5, 0)), encode((2, encode((1, key), (2, b'rival'))))
        if first(etcd.call('KV/Txn', (1, is_absent), (2, put)), 2) and not self.is_over:
            if (age := time.time() - self.confirmed) < self.seconds:
                self.life.complain('lock', f'a second client has got the lock at {self.rival.cluster}, {age:.0f} s '
                                           f'after {self.holder.cluster} confirmed it to the first')

    def has_settled(self):
        return self.is_over or not self.lease or self.holder.cluster == self.rival.cluster == self.life.current

    def end(self, why):
        if not self.is_over:
            self.life.log(f'  the contest for the lock ends: {why}')
        self.is_over = True


def is_switching(status):
    return 'raiseTo' in status or 'gateways' in status and not status['gateways'].get('switched')


class Migration:
    def __init__(self, life, chance, is_standby, is_contested=True):
        self.life, self.lab, self.is_standby = life, life.lab, is_standby
        self.source, self.destination = life.current, f'b{life.step}'
        self.name = f'{self.source}-to-{self.destination}'
        self.goal = self.safe = None
        self.may_lose = False
        self.moving = threading.Lock()
        self.accepted = set()  # The risks that Lodestone has printed, and the owner has accepted.
        own = random.Random(f'{life.plan.seed} {life.step}')
        delays = own.choice([(LAG_SECONDS, 0), (LAG_SECONDS, 0), (0, LAG_SECONDS)])
        self.contest = Contest(self, *((own.choice([(), ('--members',)]), delay) for delay in delays))
        if is_contested:
            self.contest.begin()
        self.spec = {'sourceRef': {'name': self.source}, 'destinationRef': {'name': self.destination},
                     'wayBack': not is_standby and chance.random() < 0.3,
                     'destination': {'size': chance.choice([1, 1, 3])},
                     'cutover': {'mode': 'Never' if is_standby else 'Manual'}}
        # Otherwise the destination gets TLS, and a gateway without it holds the cut-over until the owner acts.
        if not life.has('tls') and random.Random(f'tls {life.plan.seed} {life.step}').random() < 0.5:
            self.spec['destination']['without'] = ['tls']

    def apply(self):
        """A source with users cannot be frozen, so its client must use a gateway."""
        if self.life.field('spec.auth.enabled'):
            if not self.lab.all('eg'):
                self.lab.run('expose', self.life.current, '--name', 'door', '--timeout', '60s')
                within(40, lambda: self.life.clients.way[1][0] == dig(self.lab.get('eg', 'door'), 'status.endpoints'))
            self.spec['cutover']['freeze'] = 'Gateway'
        if self.goal == 'RolledBack':  # A manifest without the goal would withdraw the rollback.
            self.spec['goal'] = self.goal
        if self.lab.apply('EtcdMigration', self.name, self.spec):
            self.life.migration = self
        elif not self.life.migration:
            self.contest.end('the migration is refused')

    def status(self):
        return dig(self.lab.get('em', self.name), 'status', {})

    def ask(self, verb, goal, *options):
        code, said = self.lab.command('migrate', verb, self.name, '--wait=false', *options)
        if not code or self.accept(said):
            self.goal = goal

    def roll_back(self):
        if self.lab.change('em', self.name, lambda record: {**record['spec'], 'goal': 'RolledBack'}):
            self.goal = 'RolledBack'

    def accept(self, text):
        """Runs the printed command that accepts risks. The owner never gives up writes that a rollback can keep."""
        found = re.search(ACCEPTANCE, text)
        if not found or 'LostWrites' in (risks := found[2].split(',')):
            return False
        if unfounded := set(risks) - {'LeasesWithoutGateway', *['SourceWritable'] * ('freeze' in self.spec['cutover'])}:
            self.life.complain('risk', f'{self.name} asks to accept {sorted(unfounded)}')
        self.accepted.update(risks)
        self.life.judged['risks'] += 1
        return self.lab.run(*found[1].split(), '--wait=false')

    def advance(self, chance):
        """Cuts over or cancels; later, rolls back or finishes."""
        status = within(40, self.status)
        phase = status.get('phase')
        is_moved = phase == self.goal == 'Completed' and not is_switching(status)
        if phase in ('Cancelled', 'RolledBack', 'Failed') or is_moved and chance.random() < 0.3:
            self.end()
        elif is_moved and not self.is_standby:
            self.roll_back()
        elif self.goal:
            return
        elif chance.random() < 0.15:
            self.ask('cancel', 'Cancelled')
        elif not self.is_standby:
            self.ask('approve', 'Completed')
        elif phase == 'Ready':
            self.apply()  # The source may have got users since.
            self.safe, self.may_lose = status.get('applied', 0), chance.random() < 0.4
            self.ask('failover', 'Completed', '--lose-writes' if self.may_lose else '--yes')

    def follow(self):
        """Accepts risks, and moves the client to the cluster that serves; or waits for the thread that does so."""
        with self.moving:
            record = self.lab.get('em', self.name)
            if (ready := condition(record, 'Ready')).get('reason') == 'RisksNotAccepted':
                if ready.get('observedGeneration') == record['metadata']['generation']:
                    self.accept(ready['message'])
            self.move_client()

    def move_client(self):
        life, status = self.life, self.status()
        target = {'Completed': self.destination, 'RolledBack': self.source}.get(status.get('phase'))
        if target and target != life.current and not is_switching(status):
            life.log(f'  the client moves to {target}')
            is_lossy = self.safe is not None and 'frozenRevision' not in status
            if is_lossy and not self.may_lose:
                self.contest.end('the source was lost')
            life.current, life.history = target, []
            if is_lossy:  # Only what the standby has confirmed must survive.
                time.sleep(4)  # The last write to the source ends.
                life.clients.forfeit(self.safe, self.source)

    def end_contest(self):
        within(LAG_SECONDS + 20, self.contest.has_settled)
        self.contest.end('the migration ends')

    def delete(self):
        if not self.lab.insist('delete', 'em', self.name, '--ignore-not-found', '--timeout', '60s'):
            self.life.complain('stuck', f'{self.name} cannot be deleted')

    def end(self):
        within(60, lambda: not is_switching(self.status()))
        self.follow()
        self.end_contest()
        life = self.life
        unused = self.source if life.current == self.destination else self.destination
        within(20, lambda: life.clients.acknowledged[-1].cluster == life.current)
        self.delete()
        if not self.lab.insist('delete', 'ec', unused, '--unprotect', '--ignore-not-found', '--wait=false'):
            life.complain('stuck', f'{unused} cannot be deleted')
        life.migration = None


def step_migrate(life, chance):
    if life.migration:
        return life.migration.advance(chance)
    Migration(life, chance, is_standby=chance.random() < 0.2).apply()
    if life.migration and not life.migration.is_standby and chance.random() < 0.5:
        life.migration.ask('approve', 'Completed')
