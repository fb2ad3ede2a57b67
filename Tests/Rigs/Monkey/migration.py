"""A migration or a standby, as its owner leads it."""
import random
import threading
import time

from contest import LAG_SECONDS, Contest
from records import dig
from system import within


def is_switching(status):
    return 'gateways' in status and not status['gateways'].get('switched')


class Migration:
    def __init__(self, life, chance, is_standby):
        self.life, self.lab, self.is_standby = life, life.lab, is_standby
        self.source, self.destination = life.current, f'b{life.step}'
        self.name = f'{self.source}-to-{self.destination}'
        self.goal = self.safe = None
        self.may_lose = False
        self.moving = threading.Lock()
        self.contest = Contest(life, random.Random(f'{life.plan.seed} {life.step}'))
        self.spec = {'sourceRef': {'name': self.source}, 'destinationRef': {'name': self.destination},
                     'wayBack': not is_standby and chance.random() < 0.7,
                     'destination': {'size': chance.choice([1, 1, 3])},
                     'cutover': {'mode': 'Never' if is_standby else 'Manual'}}

    def apply(self):
        """A source with users cannot be frozen, so its client must use a gateway."""
        if self.life.field('spec.auth.enabled'):
            if not self.lab.all('eg'):
                self.lab.run('expose', self.source, '--name', 'door', '--timeout', '60s')
                within(40, lambda: self.life.clients.way[1][0] == dig(self.lab.get('eg', 'door'), 'status.endpoints'))
            self.spec['cutover']['freeze'] = 'Gateway'
        if self.lab.apply('EtcdMigration', self.name, self.spec):
            self.life.migration = self
        elif not self.life.migration:
            self.contest.end('the migration is refused')

    def status(self):
        return dig(self.lab.get('em', self.name), 'status', {})

    def ask(self, verb, goal, *options):
        if self.lab.run('migrate', verb, self.name, '--wait=false', *options):
            self.goal = goal

    def advance(self, chance):
        """Cuts over or cancels; later, rolls back or finishes."""
        status = within(40, self.status)
        phase = status.get('phase')
        is_moved = phase == self.goal == 'Completed' and not is_switching(status)
        if phase in ('Cancelled', 'RolledBack', 'Failed') or is_moved and chance.random() < 0.3:
            self.end()
        elif is_moved and self.spec['wayBack']:
            self.ask('rollback', 'RolledBack')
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
        """Moves the client to the cluster that serves, or waits for the thread that is doing so."""
        with self.moving:
            self.move_client()

    def move_client(self):
        life, status = self.life, self.status()
        target = {'Completed': self.destination, 'RolledBack': self.source}.get(status.get('phase'))
        if target and target != life.current and not is_switching(status):
            life.log(f'  the client moves to {target}')
            is_lossy = self.safe is not None and 'frozenRevision' not in status
            if is_lossy:  # Only what the standby has confirmed must survive.
                life.reuses_revisions |= not self.lab.all('eg')
                if not self.may_lose:
                    self.contest.end('the source was lost')
            life.current, life.history = target, []
            if is_lossy:
                time.sleep(4)  # The last write to the source ends.
                life.clients.forfeit(self.safe, self.source)

    def end_contest(self):
        within(LAG_SECONDS + 20, self.contest.has_settled)
        self.contest.end('the migration ends')

    def end(self):
        within(60, lambda: not is_switching(self.status()))
        self.follow()
        self.end_contest()
        life = self.life
        unused = self.source if life.current == self.destination else self.destination
        within(20, lambda: life.clients.acknowledged[-1].cluster == life.current)
        if not (self.lab.insist('delete', 'em', self.name, '--ignore-not-found', '--timeout', '60s')
                and self.lab.insist('delete', 'ec', unused, '--unprotect', '--ignore-not-found', '--wait=false')):
            life.complain('stuck', f'{self.name} or {unused} cannot be deleted')
        life.migration = None


def step_migrate(life, chance):
    if life.migration:
        return life.migration.advance(chance)
    Migration(life, chance, is_standby=chance.random() < 0.2).apply()
    if life.migration and not life.migration.is_standby and chance.random() < 0.5:
        life.migration.ask('approve', 'Completed')
