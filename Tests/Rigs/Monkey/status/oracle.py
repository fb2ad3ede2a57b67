"""The oracle `status`: compares each condition and figure with etcd, every few seconds and after each step."""
import concurrent.futures
import threading
import time
from collections.abc import Iterator

from life import Life
from records import condition, dig, seconds_of
from status import clusters, figures, moves
from status.doubts import RECORD, Doubts, Wrong
from status.scene import Scene, is_deleted, name_of
from status.table import CONDITIONS
from status.truth import Truth
from system import within

PAUSE, LONGEST_DOUBT = 4, 480


class StatusOracle:
    def __init__(self, life: Life) -> None:
        self.life, self.pool, self.is_due = life, concurrent.futures.ThreadPoolExecutor(8), threading.Event()
        # A controller that does not lead shows what the leader stores, which can be a minute old.
        self.doubts = Doubts(slack=60 if life.plan.place == 'controllers' else 0)
        self.truths: dict[str, Truth] = {}  # By the uid of the record.
        self.looked = 0.0  # When the last complete look began.
        self.has_seen_damage = self.is_over = False
        self.left_behind: dict[str, int] = {}  # By migration: the keys that only its destination has after a rollback.

    def start(self) -> None:
        def turn() -> None:
            self.is_due.wait(1.5 if self.doubts.open else PAUSE)
            self.is_due.clear()
            if not self.is_over:
                self.look()
        self.look_soon()
        self.life.repeat(0.5, turn)

    def look_soon(self) -> None:
        self.is_due.set()

    def await_verdict(self) -> None:
        """Waits until each claim that is wrong now is right or a complaint; with a right status, for one look."""
        began = time.time()
        self.look_soon()
        within(LONGEST_DOUBT, lambda: self.looked > began and all(
            doubt.since > began + 15 or f'status-{claim}' in self.life.complaints
            for (claim, _, _), doubt in list(self.doubts.open.items())), 0.3)

    def end(self) -> None:
        self.await_verdict()
        self.is_over = True

    def ask_etcd(self, scene: Scene) -> None:
        """Asks the cluster of the clients, and the ends of migrations once they are open."""
        ends = {dig(record, f'spec.{side}Ref.name')
                for record in scene.records['EtcdMigration'] for side in ('source', 'destination')}
        for record in scene.records['EtcdCluster']:
            is_filled = dig(record, 'status.restore.phase', 'Succeeded') == 'Succeeded'
            is_open = dig(record, 'status.clusterID') and is_filled
            if is_open and not is_deleted(record) and (name := name_of(record)) in ends | {self.life.current}:
                truth = scene.truths[name] = self.truths.setdefault(record['metadata']['uid'], Truth(self.life, name))
                truth.look(figures.counted_revisions(record, scene), self.pool)

    def faults(self, kind: str, record: dict, scene: Scene) -> Iterator[tuple[str, Wrong]]:
        for claim in dig(record, 'status.conditions', []):
            if (kind, claim['type']) not in CONDITIONS:
                yield claim['type'], Wrong('status/table.py has no entry for this condition', RECORD)
        if 'status' not in record or kind == 'EtcdCluster' and name_of(record) not in scene.truths:
            return
        if dig(record, 'status.phase') == 'Retired':
            yield from (('retirement', wrong) for wrong in clusters.retired(record, scene))
            return
        for (owner, name), judge in CONDITIONS.items():
            if owner == kind and callable(judge) and is_deleted(record) == (name == 'Removed'):
                claim = condition(record, name)
                self.life.judged['conditions'] += bool(claim)
                yield from ((name, wrong) for wrong in judge(claim, record, scene))
        if kind == 'EtcdCluster':
            yield from figures.figures(record, scene)
        elif kind == 'EtcdMigration' and not is_deleted(record):
            yield from (('lag', wrong) for wrong in moves.figures(record, scene))

    def look(self) -> None:
        life, began = self.life, time.time()
        self.has_seen_damage |= bool(life.damaged)
        # The other controller needs time to take over, so nothing is due while one is down.
        if 'controller' in life.troubles or not (scene := Scene.read(life)):
            self.doubts.open = {}
            return
        self.ask_etcd(scene)
        found = []
        for kind, records in scene.records.items():
            for record in records:
                observed = seconds_of(text) if (text := dig(record, 'status.observedTime')) else 0
                found += [(claim, f'{kind} {name_of(record)}', wrong, observed)
                          for claim, wrong in self.faults(kind, record, scene)]
        former = self.doubts.open
        for claim, text in self.doubts.weigh(found, time.time()):
            life.complain(f'status-{claim}', text)
        for key in former.keys() - self.doubts.open.keys():
            if (seconds := began - former[key].since) > 15:
                life.log(f'    status: late by {seconds:.0f} s: {": ".join(key)}')
        self.looked = began
