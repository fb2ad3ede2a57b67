"""The application of a life: it writes, watches and holds a lease, and knows what etcd has promised it."""
import collections
import itertools
import ssl
import time

from etcd import Etcd, Refused, below, decode, encode, first, pair
from system import within

Write = collections.namedtuple('Write', 'key value revision time cluster')
LEASE_SECONDS = 120


def missing(expected, found):
    return [write for write in expected if found.get(write.key) != (write.value, write.revision)]


class Clients:
    def __init__(self, life):
        self.life = life
        self.way = (None, None)  # The cluster, and its endpoints with their certificates.
        self.acknowledged, self.sent, self.forfeited = [], {}, set()
        self.paused = self.idle = self.is_distrusting = False
        self.last, self.error = time.time(), ''
        self.seen, self.watched, self.position = {}, [], 0
        self.lease, self.renewed = 0, 0

    def start(self):
        self.life.repeat(0.5, self.find_endpoints)
        for work in (self.write, self.watch, self.renew):
            self.life.repeat(0.4, self.session, work, itertools.count())

    def find_endpoints(self):
        """Reads them again from time to time, sooner after errors, and at once if the server has another authority."""
        self.is_distrusting = False
        name, detour, began = self.life.current, self.life.detour, time.time()
        if fresh := detour or self.life.access(name):
            self.way = (name, fresh)
        within(20, lambda: (name, detour) != (self.life.current, self.life.detour) or self.is_distrusting
               or min(time.time() - began, time.time() - self.last) > 3, 0.3)

    def session(self, work, turns):
        """Runs a generator with one connection, until it fails or the endpoints change."""
        way = cluster, access = self.way
        if self.paused:
            self.last = time.time()
            self.idle = self.idle or work == self.write
        elif cluster == self.life.current:
            url = access[0][next(turns) % len(access[0])]
            try:
                with Etcd(url, access[1], self.life.user('app'), 3) as etcd:
                    for _ in work(etcd, cluster):
                        if self.paused or way != self.way or cluster != self.life.current:
                            return
            except OSError as error:
                self.error = f'{work.__name__} at {url}: {error!r}'
                self.is_distrusting |= isinstance(error, ssl.SSLCertVerificationError)

    def write(self, etcd, cluster):
        while True:
            key, value = f'w/{len(self.sent):06}', f'{self.life.plan.seed}-{len(self.sent)}'
            self.sent[key] = time.time()
            revision = etcd.put(key, value)
            self.last = time.time()
            if self.acknowledged and revision <= self.acknowledged[-1].revision:
                self.life.complain('order', f'{key} got revision {revision} after {self.acknowledged[-1]}')
            self.acknowledged.append(Write(key, value, revision, self.last, cluster))
            yield time.sleep(0.1)

    def watch(self, etcd, _):
        """Continues after the last event, or at the present after a compaction."""
        self.position = self.position or etcd.revision()
        request = encode(*below('w/'), (3, self.position + 1))
        for answer in etcd.answers('Watch/Watch', (1, request), stays_open=True):
            if first(answer, 5):
                self.position = 0
            if first(answer, 4) or first(answer, 5):
                raise Refused('the watch has ended')
            for event in answer.get(11, []):
                key, (value, revision) = pair(first(decode(event), 2))
                if revision <= self.position:
                    self.life.complain('watch', f'{key} came with revision {revision} after {self.position}')
                self.seen[key] = (value, revision)
                self.watched.append(range(self.position + 1, revision + 1))
                self.position = revision
            yield

    def renew(self, etcd, _):
        while True:
            began = time.time()
            if not self.lease:
                lease = etcd.grant(LEASE_SECONDS)
                etcd.put('held', 'by the client', lease)
                self.lease = lease
            elif not first(etcd.call('Lease/LeaseKeepAlive', (1, self.lease)), 3) or not etcd.keys('held')[1]:
                if (age := time.time() - self.renewed) < LEASE_SECONDS:
                    self.life.complain('lease', f'a lease or its key is gone {age:.0f} s after its renewal')
                self.lease = 0
            self.renewed = began
            self.life.judged['renewals'] += 1
            yield time.sleep(2)

    def pause(self):
        self.paused = True
        within(60, lambda: self.idle, 0.1)

    def resume(self) -> None:
        self.paused = self.idle = False

    def forfeit(self, safe, cluster):
        """Gives up the writes to a cluster after a revision, because the user has accepted their loss."""
        self.forfeited |= {w.key for w in self.acknowledged if w.revision > safe and w.cluster == cluster}

    def expected(self):
        return [write for write in self.acknowledged if write.key not in self.forfeited]

    def check_watch(self):
        last = self.acknowledged[-1].revision
        if not within(60, lambda: self.position >= last):
            self.life.complain('watch', f'the watch stays at revision {self.position}, before {last}')
        watched = list(self.watched)
        skipped = [w for w in missing(self.expected(), self.seen) if any(w.revision in span for span in watched)]
        self.life.judged['events'] += len(watched)
        if skipped:
            self.life.complain('watch', f'the watch has skipped {len(skipped)} writes, such as {skipped[0]}')


def step_short_lease(life, _):
    """A lease that no client renews ends, whatever happens meanwhile."""
    key = f'short/{life.step}/'
    try:
        with life.connect() as etcd:
            etcd.put(key, 'for a moment', etcd.grant(20))
    except OSError:
        return

    def check():
        if not within(90, lambda: not life.read(key)[1], 3):
            life.complain('lease', f'{key} outlives its lease')
    life.debts.append(check)
