"""Marked writes: the monkey knows which disks have each of them."""
import collections
import itertools

from life import Life
from system import within

PREFIX = 'marked/'
NUMBERS = itertools.count()
Mark = collections.namedtuple('Mark', 'key value revision')


def read_marks(life: Life, name: str, seconds: float = 60) -> dict[str, tuple[str, int]] | None:
    """What the cluster of a member has; None if the member does not serve."""
    found = within(seconds, lambda: life.imported.ask(name, lambda etcd: etcd.keys(PREFIX), 4))
    return found[1] if found else None


def write_marks(life: Life, side: list[str], count: int) -> list[Mark]:
    """Writes to the members of one cluster. A linearizable read then proves that each of them has the writes."""
    def write() -> Mark | None:
        key, value = f'{PREFIX}{next(NUMBERS):04}', f'at {side[0]}'  # A write without an answer is not repeated.
        return life.imported.ask(side[0], lambda etcd: Mark(key, value, etcd.put(key, value)))
    marks = [within(60, write) for _ in range(count)]
    if None in marks or any(read_marks(life, name) is None for name in side):
        raise RuntimeError(f'{side} take no marked writes')
    for name in side:
        life.imported.machine(name).marks += marks
    life.marks += marks
    life.log(f'  marked writes at {side}: revisions {[mark.revision for mark in marks]}')
    return marks
