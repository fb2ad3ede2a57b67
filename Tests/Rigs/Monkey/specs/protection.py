"""The fields that protect: how a user turns one off, and the oracle `unprotected`."""
import collections
import threading
from collections.abc import Callable

from records import dig, replaced

OFF = {'enabled': False}
PARTS = ('tls', 'auth', 'backup', 'backup.log', 'backup.drill', 'backup.encryption', 'backup.nodeFiles',
         'backup.storage.s3.lock')
COUNTS = tuple(f'backup.retention.{name}' for name in ('keepLast', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'))
# What a new Local cluster has, unless its manifest says otherwise.
SAFE = {'tls': 1, 'backup': 1, 'backup.log': 1, 'backup.drill': 1, 'backup.retention.keepLast': 24,
        'backup.retention.daily': 7}
# A field, and the safe value that it replaces.
ALTERNATIVES = {'tls.secretRef': ('tls.automatic', True), 'backup.schedule': ('backup.interval', '1h'),
                'backup.drill.schedule': ('backup.drill.interval', '24h')}
# A restored or migrated cluster also keeps these, until spec.restore.without names them.
INHERITED = ('placement', 'resources', 'tuning', 'learners', 'inspections', 'holdLimit', 'repair', 'rehearseUpgrades',
             'maintenance', 'autopilot')


def is_on(spec: dict | None, path: str) -> bool:
    """Whether a spec has a part, and declines neither it nor one around it."""
    keys = path.split('.')
    return dig(spec, path) is not None and all(
        dig(spec, '.'.join([*keys[:count], 'enabled'])) is not False for count in range(1, len(keys) + 1))


def explicit(former: dict, wanted: dict) -> dict:
    """The spec of a user who removes a field and means it; an omission alone would keep it."""
    def is_removed(path: str) -> bool:
        parent = path.rpartition('.')[0]
        return dig(former, path) is not None and dig(wanted, path) is None and (not parent or is_on(wanted, parent))
    for path in filter(is_removed, PARTS):
        wanted = replaced(wanted, path, OFF)
    for path, (other, value) in ALTERNATIVES.items():
        if is_removed(path) and not dig(wanted, other):
            wanted = replaced(wanted, other, value)
    if is_removed('backup.copies'):
        wanted = replaced(wanted, 'backup.copies', [])
    if dig(wanted, 'restore.inherit'):
        dropped = [name for name in INHERITED if is_removed(name)]
        dropped += [f'args.{flag}' for flag in former.get('args', {}) if flag not in wanted.get('args', {})]
        dropped += ['storage'] * bool(dig(former, 'storage.quota') and not dig(wanted, 'storage.quota'))
        if dropped:
            wanted = replaced(wanted, 'restore.without', sorted({*dig(wanted, 'restore.without', []), *dropped}))
    return wanted


def without_refusals(spec: dict) -> dict:
    for path in PARTS:
        if dig(spec, path) == OFF:
            spec = replaced(spec, path, None)
    return spec


def levels(spec: dict) -> dict[str, int]:
    """How much each field protects, as far as a spec names it; 0 is off."""
    found = {path: int(is_on(spec, path)) for path in PARTS if dig(spec, path) is not None}
    found.update({path: dig(spec, path) for path in COUNTS if dig(spec, path) is not None})
    if (enabled := dig(spec, 'auth.enabled')) is not None:
        found['auth.enabled'] = int(enabled)
    if dig(spec, 'backup.copies') == []:
        found['backup.copies'] = 0
    for copy in dig(spec, 'backup.copies', []):
        found.update({'backup.copies': 1, f'backup.copies.{copy.get("name")}': int(copy.get('enabled', True))})
    return found


def is_meant(path: str, level: int, said: dict[str, int]) -> bool:
    """Whether a write names this level of a field, or ends a part around it."""
    return said.get(path) == level or any(path.startswith(f'{part}.') for part in said if said[part] == 0)


class Protections:
    """Compares each spec of the clients' cluster that the monkey sees with the one before, and with the writes."""

    def __init__(self, complain: Callable[[str, str], None], judged: collections.Counter) -> None:
        self.complain, self.judged, self.lock = complain, judged, threading.RLock()
        self.name, self.uid, self.generation = '', '', 0
        self.levels: dict[str, int] = {}
        self.writes: list[dict[str, int]] = []  # The levels in each write that may replace this generation.

    def expect_new(self, name: str, spec: dict) -> None:
        self.name, self.levels, self.writes = name, SAFE, [levels(spec)]

    def observe(self, record: dict | None) -> None:
        if not record:
            return
        name, uid, generation = (dig(record, f'metadata.{key}') for key in ('name', 'uid', 'generation'))
        with self.lock:
            if uid == self.uid and generation <= self.generation:
                return
            former, present = self.levels if name == self.name else {}, levels(record['spec'])
            fallen = [path for path, level in former.items() if present.get(path, 0) < level
                      and not any(is_meant(path, present.get(path, 0), said) for said in self.writes)]
            self.writes = []
            self.name, self.uid, self.generation, self.levels = name, uid, generation, present
            self.judged['specs'] += 1
        if fallen:
            self.complain('unprotected', f'generation {generation} of {name} lowers {fallen} without an explicit value')

    def announce(self, record: dict, spec: dict) -> dict:
        """Notes the spec with which the user is about to replace that of a record, and returns it."""
        with self.lock:
            self.observe(record)
            self.writes.append(levels(spec))
        return spec
