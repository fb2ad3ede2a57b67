"""A client that writes as Kubernetes does, so that a member which has lost a write falls ever further behind."""
import contextlib
import itertools
import threading
import time
from collections.abc import Callable, Iterator

from etcd import Etcd, encode, first, revision_of
from life import Life

PREFIX, KEYS = 'g/', 10


def update(etcd: Etcd, key: str, known: int) -> int:
    """Writes a key if its last change is the known one; returns the revision of its last change."""
    guard = encode((2, 2), (3, key.encode()), (6, known))
    answer = etcd.call('KV/Txn', (1, guard), (2, encode((2, encode((1, key.encode()), (2, b'after %d' % known))))))
    return revision_of(answer) if first(answer, 2) else etcd.keys(key)[1].get(key, ('', 0))[1]


@contextlib.contextmanager
def guarded_writes(life: Life, connect: Callable[[], Etcd], period: int) -> Iterator[None]:
    """After each period of seconds, it compacts to the revision of the period before."""
    ended = threading.Event()

    def work() -> None:
        known = {f'{PREFIX}{number}': 0 for number in range(KEYS)}
        keys, due, marked = itertools.cycle(known), 0.0, 0
        while not ended.wait(0.3):
            with contextlib.suppress(OSError), connect() as etcd:
                while not ended.wait(0.1):
                    key = next(keys)
                    known[key] = update(etcd, key, known[key])
                    if time.time() > due:
                        former, marked, due = marked, known[key], time.time() + period
                        if former:
                            etcd.call('KV/Compact', (1, former))
                            life.judged['compactions'] += 1
    thread = threading.Thread(target=life.guarded, args=[work], daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
