"""The oracle `history`: the report of the period has each outage that the monkey saw, and none that it did not."""
import collections
import concurrent.futures
import itertools
import re
import time
from collections.abc import Iterator

from etcd import Etcd
from life import Life
from records import dig, seconds_of, time_text
from system import within

# `serves` is None if the look proves nothing, and `probe` is the interval at which the controller looks.
Look = collections.namedtuple('Look', 'began ended cluster serves probe is_moving')
# How much later than its interval a probe can end on a busy machine.
SLACK: int = 8
UNITS: dict[str, float] = {'ms': 0.001, 's': 1, 'm': 60, 'h': 3600}


def probe_seconds(record: dict) -> float:
    health = dig(record, 'spec.inspections.health', {})
    parts = re.findall(r'([\d.]+)(ms|s|m|h)', health.get('interval', '10s') if health.get('enabled', True) else '30s')
    return sum(float(number) * UNITS[unit] for number, unit in parts)


def reads(url: str, certificates: str | None, user: str | None) -> bool | None:
    """Whether a member answers a linearizable read; None if it may only refuse this client."""
    try:
        with Etcd(url, certificates, user, 2) as etcd:
            return bool(etcd.revision())
    except (TimeoutError, ConnectionRefusedError):
        return False
    except OSError:
        return None


class HistoryOracle:
    def __init__(self, life: Life) -> None:
        self.life, self.pool = life, concurrent.futures.ThreadPoolExecutor(7)
        self.looks: list[Look] = []
        self.probe: float = 10
        self.pids: set[int] = set()
        self.sleeps: bool = False  # A hibernation is no outage.

    def look(self) -> None:
        """Asks the members themselves, because a client can also fail at a gateway or at one member."""
        life, began = self.life, time.time()
        name, access = life.clients.way
        if 'controller' not in life.troubles and (record := life.lab.get('ec', name)):
            self.probe = max(probe_seconds(record), self.probe)
            self.sleeps = bool(dig(record, 'spec.hibernated') or dig(record, 'status.phase') == 'Hibernated')
        members = life.lab.members(name)
        answers = list(self.pool.map(lambda member: reads(member['url'], access[1], life.user('app')), members))
        is_unclear = None in answers or life.clients.paused or self.sleeps
        serves = True if True in answers else None if is_unclear else False
        # A member can end and return between two looks, and a gateway hides that outage from the client.
        former, self.pids = self.pids, {member['pid'] for member in members}
        if serves and former - self.pids:
            serves = None
        self.looks.append(Look(began, time.time(), name, serves, self.probe, bool(life.migration)))

    def stretches(self, serves: bool) -> Iterator[list[Look]]:
        for (_, answer), looks in itertools.groupby(list(self.looks), lambda look: (look.cluster, look.serves)):
            if answer is serves:
                yield list(looks)

    def report(self, name: str, since: float) -> dict:
        return within(40, lambda: self.life.lab.read(f'/report?since={time_text(since)}&cluster={name}')) or {}

    def seconds(self, name: str, began: float, ended: float, *figures: str) -> int:
        """The sum of figures between two times; the cluster serves now, so they no longer grow."""
        first, second = (dig(self.report(name, since), 'clusters.0', {}) for since in (began, ended))
        return sum(first.get(figure, 0) - second.get(figure, 0) for figure in figures)

    def check_outages(self) -> None:
        """The cluster of the clients may be missing from the history only until the first probe."""
        for looks in self.stretches(serves=False):
            began, ended, name, probe = looks[0].began, looks[-1].began, looks[0].cluster, looks[-1].probe
            least = ended - began - probe - SLACK
            if ended - began <= 2 * probe or name != self.life.current:
                continue
            self.life.judged['outages in the history'] += 1
            span = f'the outage of {name} from {time_text(began)} to {time_text(ended)}'
            entries = [entry for entry in self.report(name, began).get('entries', [])
                       if entry['type'] in ('Incident', 'Unknown') and entry['label'] != 'Info']
            if self.covered(entries, began, ended) < least:
                self.life.complain('history', f'no entries cover {span}: {entries}')
            counted = self.seconds(name, began, ended, 'secondsWithoutWrites', 'secondsUnknown')
            if counted < least:
                self.life.complain('history', f'the figures have only {counted} s of {span}')

    @staticmethod
    def covered(entries: list[dict], began: float, ended: float) -> int:
        """The seconds of a time that at least one of the entries has."""
        spans = [(seconds_of(entry['time']), seconds_of(entry['end']) if 'end' in entry else ended)
                 for entry in entries]
        return sum(any(start <= second < end for start, end in spans) for second in range(int(began), int(ended)))

    def check_calm(self) -> None:
        """While the members answered and the client wrote, the history has no time without writes."""
        writes = [write.time for write in self.life.clients.acknowledged]
        for looks in self.stretches(serves=True):
            began, ended = looks[0].ended + 2 * looks[-1].probe + SLACK, looks[-1].began - looks[-1].probe
            times = [looks[0].ended, *(at for at in writes if looks[0].ended < at < looks[-1].began), looks[-1].began]
            # During a move, the client does not know which of the clusters has taken its write.
            if (ended <= began or looks[0].cluster != self.life.current or any(look.is_moving for look in looks)
                    or max(later - earlier for earlier, later in itertools.pairwise(times)) > 3):
                continue
            self.life.judged['calm times in the history'] += 1
            if counted := self.seconds(looks[0].cluster, began, ended, 'secondsWithoutWrites'):
                self.life.complain('history', f'the figures have {counted} s without writes between {time_text(began)} '
                                              f'and {time_text(ended)}, when the client wrote')

    def check_changes(self) -> None:
        """Each new size or version is there with its user, also if the controller was killed after it."""
        for began, ended, name, path in self.life.visible_edits:
            self.life.judged['changes in the history'] += 1
            if not any(entry['type'] == 'Change' and entry.get('user') and seconds_of(entry['time']) <= ended
                       and f'spec.{path}' in ' '.join([entry['message'], *entry.get('details', [])])
                       for entry in self.report(name, began).get('entries', [])):
                self.life.complain('history', f'the change of spec.{path} of {name} at {time_text(began)} is missing')

    def check(self) -> None:
        self.check_outages()
        self.check_calm()
        self.check_changes()
