"""Clients that a move has forgotten: they keep the addresses of the members, also behind a gateway."""
import contextlib
import itertools
import threading
import time

from etcd import Etcd
from life import Life
from system import within

LEASE_SECONDS = 15


class Forgotten:
    """Repeats its work at each member in turn, until it is stopped."""

    def __init__(self, life: Life, cluster: str) -> None:
        self.life, self.cluster, self.is_over = life, cluster, False
        self.served = 0.0  # When its work has last succeeded.
        self.urls, self.certificates = within(40, lambda: life.access(cluster, '--members'))
        self.thread = threading.Thread(target=life.guarded, args=[self.run], daemon=True)
        self.thread.start()
        if not within(40, lambda: self.served, 0.2):
            raise RuntimeError(f'{cluster} does not serve a {type(self).__name__}')

    def run(self) -> None:
        for url in itertools.takewhile(lambda _: not self.is_over, itertools.cycle(self.urls)):
            with contextlib.suppress(OSError), Etcd(url, self.certificates, self.life.user('app'), 3) as etcd:
                self.work(etcd)
                self.served = time.time()
            time.sleep(1)

    def work(self, etcd: Etcd) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        self.is_over = True
        self.thread.join()


class Reader(Forgotten):
    def work(self, etcd: Etcd) -> None:
        etcd.keys('held')


class Writer(Forgotten):
    def __init__(self, life: Life, cluster: str) -> None:
        self.prefix, self.acknowledged = f'forgotten/{life.step}/', set()
        super().__init__(life, cluster)

    def work(self, etcd: Etcd) -> None:
        etcd.put(key := f'{self.prefix}{time.time()}', 'by a forgotten client')
        self.acknowledged.add(key)


class Renewer(Forgotten):
    """While it renews its lease, a retired cluster keeps answering."""

    lease = 0

    def work(self, etcd: Etcd) -> None:
        self.lease = self.lease or etcd.grant(LEASE_SECONDS)
        etcd.call('Lease/LeaseKeepAlive', (1, self.lease))
