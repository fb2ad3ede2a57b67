"""Two clients that contend for a lock while their cluster moves."""
import contextlib
import itertools
import threading
import time

from etcd import Etcd, encode, first

LEASE_SECONDS = 30
LAG_SECONDS = 45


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
        self.access = self.access or self.life.access(self.cluster, *self.options)
        if not self.access:
            raise ConnectionError('no endpoints')
        urls, certificates = self.access
        return Etcd(urls[turn % len(urls)], certificates, self.life.user('app'), 3)


class Contest:
    """One client takes the lock before the move and renews it. The other takes it as soon as it is free."""

    def __init__(self, life, chance):
        self.life, self.key = life, f'lock/{life.step}/'
        delays = chance.choice([(LAG_SECONDS, 0), (LAG_SECONDS, 0), (0, LAG_SECONDS)])
        self.holder, self.rival = (Contender(life, chance.choice([(), ('--members',)]), delay) for delay in delays)
        self.lease, self.is_over, self.home = 0, False, life.current
        self.confirmed = self.controlled = time.time()
        with contextlib.suppress(OSError), life.connect() as etcd:
            lease = etcd.grant(LEASE_SECONDS)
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
            if time.time() - self.confirmed > LEASE_SECONDS * 2 / 3:
                self.end('the holder has given up, because its renewals fail')
            elif time.time() - self.controlled > LEASE_SECONDS * 2 / 3:
                self.end('no controller has run for most of the time to live')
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
            if (age := time.time() - self.confirmed) < LEASE_SECONDS:
                self.life.complain('lock', f'a second client has got the lock at {self.rival.cluster}, {age:.0f} s '
                                           f'after {self.holder.cluster} confirmed it to the first')

    def has_settled(self):
        return self.is_over or not self.lease or self.holder.cluster == self.rival.cluster == self.life.current

    def end(self, why):
        if not self.is_over:
            self.life.log(f'  the contest for the lock ends: {why}')
        self.is_over = True
