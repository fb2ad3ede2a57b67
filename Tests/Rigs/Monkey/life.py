"""What the steps and the oracles of one life know together."""
import collections
import contextlib
import glob
import json
import re
import shutil
import threading
import time
import traceback

from clients import Clients
from etcd import Etcd
from lab import KINDS, Lab
from records import dig, replaced
from specs.protection import Protections, explicit, is_on
from system import processes, shell, within


def left_version(record, wanted):
    """An unused consent to leave the highest version of a member, if the wanted one is lower; otherwise None."""
    def numbers(version):
        return [int(number) for number in re.findall(r'\d+', version or '')]
    versions = [dig(member, 'settings.version') for member in dig(record, 'status.members', [])]
    highest = max(versions, key=numbers, default=None)
    if numbers(wanted) >= numbers(highest):
        return None
    used = [*dig(record, 'status.usedDowngradeFrom', []), dig(record, 'spec.downgradeFrom')]
    return f'{highest}@{record["metadata"]["generation"]}' if highest in used else highest


class Life:
    def __init__(self, plan, out):
        self.plan, self.out, self.began = plan, out, time.time()
        self.log_file = open(f'{out}/steps.log', 'w', buffering=1)
        self.lab = Lab(out, self.log)
        self.clients = Clients(self)
        self.key_file = f'{self.lab.root}/keys.yaml'
        self.current = 'a'  # The cluster that the clients use.
        self.step = 'first'
        self.migration = self.imported = self.status = None
        self.damaged = set()  # The names of members with wrong data.
        self.detour = None  # The endpoints and certificates with which the clients avoid them.
        self.marks, self.set_aside = [], []  # The marked writes, and the disks that repairs have set aside.
        self.storages = []
        self.complaints, self.notes, self.judged = {}, [], collections.Counter()
        self.protections = Protections(self.complain, self.judged)
        self.manifest = {}  # The spec that the user has applied first.
        self.history = []  # Edits that the user may revert.
        self.visible_edits = []  # The edits of a size or a version, with their times.
        self.passing = []  # Edits that the user takes back.
        self.debts = []  # Checks that wait until the cluster has settled.
        self.troubles, self.timers, self.calm_since = set(), [], 0
        # What the life has done, as far as it changes what is right.
        self.had_users = 'users' in plan.features
        self.may_hold = False
        self.objects_lost_at = 0
        self.log_released_until = 0  # A short retention of the log may have taken the earlier times.
        self.tolerated = set()

    def log(self, text):
        self.log_file.write(f'{time.strftime("%H:%M:%S")} {time.time() - self.began:5.0f}  {text}\n')

    def note(self, text):
        self.notes.append(text)
        self.log('NOTE ' + text)

    def complain(self, oracle, text):
        if oracle in self.complaints:
            return
        self.complaints[oracle] = text
        self.log(f'COMPLAINT {oracle}: {text}')
        with open(f'{self.out}/{oracle}.txt', 'w') as file:
            for words in (['report'], ['events'], *(['get', kind, '-o', 'yaml'] for kind in KINDS)):
                file.write(f'$ {" ".join(words)}\n{self.lab.command(*words, limit=20, quiet=True)[1]}\n\n')
            file.writelines(f'{pid} {" ".join(words)}\n' for pid, words in processes('/members/').items())
            file.write(shell('ss', '--tcp', '--numeric', '--processes', '--info', '--oneline', check=False).stdout)
            file.writelines(f'{path}\n' for storage in self.storages for path in sorted(storage.objects('*')))
        for path in glob.glob(f'{self.lab.root}/**/etcd.log', recursive=True):
            with contextlib.suppress(OSError):
                shutil.copy(path, f'{self.out}/{oracle}-{path.split("/")[-2]}.log')

    def guarded(self, work, *arguments):
        """A fault of the monkey itself must not pass for a quiet life."""
        try:
            work(*arguments)
        except Exception as error:
            self.log(traceback.format_exc())
            self.complain('monkey', repr(error))

    def repeat(self, pause, work, *arguments):
        def loop():
            while True:
                work(*arguments)
                time.sleep(pause)
        threading.Thread(target=self.guarded, args=[loop], daemon=True).start()

    def trouble(self, name, seconds, end=lambda: None):
        """Notes a fault, and ends it after a time."""
        def finish():
            end()
            self.calm_since = time.time()
            self.troubles.discard(name)
            self.log(f'  end of {name}')
        self.troubles.add(name)
        self.timers.append(threading.Timer(seconds, self.guarded, [finish]))
        self.timers[-1].start()

    def field(self, path, default=None):
        return dig(within(40, lambda: self.lab.get('ec', self.current)), path, default)

    def has(self, part: str) -> bool:
        """Whether a part of the spec that protects is on."""
        return is_on(self.field('spec'), part)

    def edit(self, path, value, target=None, remember=True):
        """Sets a field of a spec, or ends it with None; returns the former spec, or None if the controller refuses."""
        def changed(record):
            spec = replaced(record['spec'], path, value)
            if kind == 'ec':
                spec = explicit(record['spec'], spec)
                if path == 'version':
                    spec = replaced(spec, 'downgradeFrom', left_version(record, value))
            return self.protections.announce(record, spec) if (kind, name) == ('ec', self.current) else spec
        kind, name = target or ('ec', self.current)
        self.log(f'  edit {path}: {json.dumps(value)}')
        began = time.time()
        former = self.lab.change(kind, name, changed)
        if former and kind == 'ec' and path in ('size', 'version') and value not in (None, dig(former, path)):
            self.visible_edits.append((began, time.time(), name, path))
        if not re.match(r'\d+d|\d\d+h', dig(former, 'backup.log.retention', '1d')):  # No life lasts so long.
            self.log_released_until = time.time()
        if former and remember and 'edit' not in self.troubles:
            self.history.append((path, dig(former, path)))
        return former

    def edit_for(self, seconds, path, value, target=None):
        """Sets a field, and takes it back a little later, with the objects that were created around it."""
        if 'edit' in self.troubles or not (former := self.edit(path, value, target, remember=False)):
            return False
        keys = path.split('.')
        parents = ['.'.join(keys[:count]) for count in range(1, len(keys))]
        top = next((parent for parent in parents if dig(former, parent) is None), path)
        if dig(former, path) != value:
            self.passing.append((target[0] if target else 'ec', path, value, top, dig(former, top)))
        self.trouble('edit', seconds, lambda: within(150, self.take_back_edits, 3))
        return True

    def take_back_edits(self):
        """Also in the clusters that have inherited them."""
        return all([self.edit(top, former, (kind, record['metadata']['name']), remember=False)
                    for kind, path, value, top, former in self.passing
                    for record in self.lab.all(kind) if dig(record['spec'], path) == value])

    def user(self, name):
        return name if self.had_users else None

    def access(self, name, *options):
        return self.imported.access() if self.imported and name == 'a' else self.lab.access(name, *options)

    def connect(self, name=None):
        """A connection to the first endpoint of a cluster that serves."""
        urls, certificates = self.access(name or self.current) or ([], None)
        for url in urls:
            with contextlib.suppress(OSError):
                etcd = Etcd(url, certificates, self.user('app'))
                etcd.revision()
                return etcd
        raise ConnectionError(f'none of {urls} serves')

    def read(self, prefix, name=None):
        def attempt():
            with contextlib.suppress(OSError), self.connect(name) as etcd:
                return etcd.keys(prefix)
        if not (found := within(60, attempt, 2)):
            self.complain('outage', f'{name or self.current} cannot be read')
        return found or (0, {})

    def voters(self):
        """Asks each running member; returns the voters in etcd's list if all of them serve."""
        _, certificates = self.access(self.current, '--members') or ([], None)
        serving, listed = {}, []
        for member in self.lab.members(self.current):
            # Some releases answer a Status only to root.
            with contextlib.suppress(OSError), Etcd(member['url'], certificates, self.user('root')) as etcd:
                facts = dict(member, revision=etcd.revision(), version=etcd.version(), certificates=certificates)
                listed = etcd.members()
                serving[member['name']] = dict(facts, listed=len(listed))
        ids = {member['name']: member['id'] for member in listed if not member['learner']}
        return [dict(serving[name], id=ids[name]) for name in sorted(ids)] if set(ids) <= set(serving) else []
