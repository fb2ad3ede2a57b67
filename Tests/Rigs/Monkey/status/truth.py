"""What etcd says about a cluster now, and what it said a short time ago."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import re
import time
import urllib.request

from etcd import Etcd, Refused, decode, first, revision_of, tls_context
from life import Life

TIMEOUT, MEMORY = 5, 300


@dataclasses.dataclass
class Member:
    """None stands for what the monkey could not learn; no claim is judged by it."""
    flags: dict
    serves: bool | None = None
    delay: float | None = None  # How long the first read took, with its connection.
    id: int | None = None
    cluster_id: int | None = None
    leader: int | None = None
    version: str | None = None
    needs_login: bool | None = None
    roles_of_app: set[str] | None = None
    figures: dict[str, int] = dataclasses.field(default_factory=dict)
    counts: dict[int, int] = dataclasses.field(default_factory=dict)  # The keys at earlier revisions.
    alarms: set[tuple[str, int]] = dataclasses.field(default_factory=set)
    listed: list[dict] = dataclasses.field(default_factory=list)


def count_keys(etcd: Etcd, revision: int = 0) -> tuple[int, int]:
    """The present revision, and the number of keys at the given one."""
    answer = etcd.call('KV/Range', (1, b'\0'), (2, b'\0'), (4, revision), (9, 1))
    return revision_of(answer), first(answer, 4)


def knows_auth_status(url: str, certificates: str) -> bool:
    """Whether all members run etcd 3.5 or later. One of 3.4 ends at each start if another has proposed that call."""
    try:
        with urllib.request.urlopen(f'{url}/version', timeout=TIMEOUT, context=tls_context(certificates)) as answer:
            minor = re.match(r'3\.(\d+)', json.load(answer)['etcdcluster'])
    except (OSError, http.client.HTTPException):
        return False
    return bool(minor) and int(minor[1]) >= 5


def read_users(etcd: Etcd, member: Member, certificates: str | None) -> None:
    if etcd.token:
        member.needs_login = True
        member.roles_of_app = {role.decode() for role in etcd.call('Auth/UserGet', (1, b'app')).get(2, [])}
    elif member.flags['url'].startswith('http:'):
        member.needs_login = False
    elif knows_auth_status(member.flags['url'], certificates):  # The name in the certificate can be a user.
        member.needs_login = bool(first(etcd.call('Auth/AuthStatus'), 2))


def ask(flags: dict, certificates: str | None, user: str | None, revisions: set[int]) -> Member:
    member, began = Member(flags), time.time()
    try:
        with Etcd(flags['url'], certificates, user, TIMEOUT) as etcd:
            revision, keys = count_keys(etcd)
            member.delay = time.time() - began
            status, member.listed = etcd.call('Maintenance/Status'), etcd.members()
            header = decode(first(status, 1))
            member.cluster_id, member.id, member.leader = first(header, 1), first(header, 2), first(status, 4)
            member.version = first(status, 2).decode()
            member.figures = {'revision': revision, 'keys': keys, 'dbSize': first(status, 3),
                              'dbSizeInUse': first(status, 9), 'raftTerm': first(status, 6)}
            for text in map(bytes.decode, status.get(8, [])):
                if kind := re.search(r'alarm:\s*(\w+)', text):
                    owner = re.search(r'memberID:\s*(\d+)', text)
                    member.alarms.add((kind[1], int(owner[1]) if owner else 0))
            member.serves = True
            for earlier in revisions:
                with contextlib.suppress(Refused):  # It is compacted.
                    member.counts[earlier] = count_keys(etcd, earlier)[1]
            read_users(etcd, member, certificates)
    except (TimeoutError, ConnectionRefusedError):
        member.serves = bool(member.serves)
    except OSError:
        pass  # The monkey's own certificate or password may be the cause.
    return member


class Truth:
    """One cluster. A member serves if it answers a linearizable read."""

    def __init__(self, life: Life, name: str) -> None:
        self.life, self.name = life, name
        self.certificates, self.fetched = None, 0.0
        self.running: dict[str, Member] = {}
        self.serving: dict[str, Member] = {}
        self.listed: list[dict] = []  # Empty unless the serving members agree on it.
        self.lists: dict[frozenset[int], float] = {}  # When etcd last had each set of member IDs.
        self.past: dict[tuple[str, str], collections.deque] = collections.defaultdict(collections.deque)

    def look(self, revisions: set[int], pool: concurrent.futures.Executor) -> None:
        processes, began = self.life.lab.members(self.name), time.time()
        is_unsure = not self.certificates or any(member.serves is None for member in self.running.values())
        if any(flags['url'].startswith('https') for flags in processes):
            if is_unsure and began > self.fetched + 15:
                self.certificates = (self.life.access(self.name, '--members') or ([], self.certificates))[1]
                self.fetched = began
        user = self.life.user('root')
        found = pool.map(lambda flags: ask(flags, self.certificates, user, revisions), processes)
        served = self.serving
        self.running = {member.flags['name']: member for member in found}
        self.serving = {name: member for name, member in self.running.items() if member.serves}
        views = {(member.cluster_id, frozenset((each['id'], each['learner']) for each in member.listed))
                 for member in self.serving.values()}
        self.listed = self.witness.listed if len(views) == 1 else []
        if self.listed:
            self.lists[self.ids] = began
        for name, member in self.serving.items():
            # A member that has joined since the last look began with the keys that its cluster had then.
            peers = {peer: former for peer, former in served.items() if former.cluster_id == member.cluster_id}
            if name not in peers:
                self.past[name, 'keys'].extend((began, former.figures['keys']) for former in peers.values())
            for figure, value in member.figures.items():
                for values in (self.past[name, figure], self.past['', figure]):
                    values.append((began, value))
                    while values[0][0] < began - MEMORY:
                        values.popleft()

    @property
    def witness(self) -> Member | None:
        """A serving member that the monkey has not damaged."""
        ordered = sorted(self.serving, key=lambda name: name in self.life.damaged)
        return self.serving[ordered[0]] if ordered else None

    @property
    def ids(self) -> frozenset[int]:
        return frozenset(member['id'] for member in self.listed)

    @property
    def voters(self) -> list[str]:
        return sorted(member['name'] for member in self.listed if not member['learner'])

    @property
    def is_down(self) -> bool:
        return all(member.serves is False for member in self.running.values())

    @property
    def is_whole(self) -> bool:
        return bool(self.listed) and set(self.voters) <= set(self.serving)

    def is_silent(self, name: str) -> bool:
        return name not in self.running or self.running[name].serves is False

    def has_alarm(self, kind: str, owner: int | None = None) -> bool | None:
        return self.witness and any(each == kind and owner in (None, its) for each, its in self.witness.alarms)

    def span(self, figure: str, seconds: float, member: str = '') -> tuple[int, int] | None:
        """The lowest and the highest value since the last look before some seconds ago; None without such a look."""
        values, start = self.past[member, figure], time.time() - seconds
        before = max((moment for moment, _ in values if moment <= start), default=None)
        if before is None or not self.serving or member and member not in self.serving:
            return None
        recent = [value for moment, value in values if moment >= before]
        return min(recent), max(recent)
