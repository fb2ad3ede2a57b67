"""The steps that get data back, and the oracles for all that the report promises."""
import os
import random
import re
import time

from clients import missing
from etcd import below
from records import condition, dig, seconds_of, time_text
from snapshot import read_snapshot
from storages import location, stored_bytes
from system import within

# The log has the times at which the controller received the changes, in the seconds that a restore accepts.
TIME_SLACK = 15
ZSTD_MAGIC = bytes.fromhex('28b52ffd')


def restore(life, name, *point):
    return life.lab.run('restore', name, '--source-cluster', life.current, '--size', 1, '--without', 'backup',
                        '--wait=false', *point)


def wrong_at_time(life, expected, found, moment):
    newest = max((revision for key, (_, revision) in found.items() if key.startswith('w/')), default=0)
    due = [write for write in expected if write.revision <= newest or write.time < moment - TIME_SLACK]
    return missing(due, found) + [key for key in found if life.clients.sent.get(key, 0) > moment + 1]


def check_cluster(life, name, expected, moment=None):
    """A restored cluster has all writes up to its point in time, and no later ones."""
    within(150, lambda: dig(life.lab.get('ec', name), 'status.phase') in ('Running', 'Failed'))
    record = life.lab.get('ec', name)
    phase, message = dig(record, 'status.phase'), condition(record, 'Ready').get('message')
    if phase == 'Running':
        found = life.read('w/', name)[1]
        life.judged['restores'] += 1
        if not all(member['url'].startswith('https:') for member in life.lab.members(name)):
            life.complain('unprotected', f'{name} is restored without TLS')
        if wrong := wrong_at_time(life, expected, found, moment) if moment else missing(expected, found):
            life.complain('restore', f'{name} differs in {len(wrong)} keys, such as {wrong[0]}')
    elif moment and phase == 'Failed':  # Retention or a fault can have removed the point meanwhile.
        life.note(f'a point in time was refused: {message}')
    else:
        life.complain('restore', f'{name} does not serve: {message}')
    life.lab.run('delete', 'ec', name, '--unprotect')


def step_restore_time(life, chance):
    status = life.field('status.backup', {})
    if {'log', 'recoverableFrom', 'recoverableTo'} <= set(status):
        moment = int(chance.uniform(seconds_of(status['recoverableFrom']), seconds_of(status['recoverableTo'])))
        name, expected = f'past{life.step}', life.clients.expected()
        if restore(life, name, '--at-time', time_text(moment)):
            life.debts.append(lambda: check_cluster(life, name, expected, moment))


def step_restore_keys(life, _):
    if not life.field('status.backup.log') or life.migration:
        return
    prefix = f'r/{life.step}/'
    wanted = {f'{prefix}{number}': f'value {number}' for number in range(5)}
    try:
        with life.connect() as etcd:
            revision = max(etcd.put(key, value) for key, value in wanted.items())
            etcd.call('KV/DeleteRange', *below(prefix))
    except OSError:
        return

    def check():
        if (found := {key: value for key, (value, _) in life.read(prefix)[1].items()}) != wanted:
            life.complain('restore', f'the restored keys below {prefix} are {found}')
    within(12, lambda: life.field('status.backup.log.revision', 0) >= revision)
    if life.lab.run('restore', 'keys', life.current, prefix, '--at-revision', revision, '--yes', limit=60):
        life.debts.append(check)


def export(life, *source):
    """The keys of a stored state; None if the command fails."""
    path = f'{life.lab.root}/export.db'
    if not life.lab.run('snapshot', 'export', *source, path, '--scratch', life.lab.root):
        return None
    found = read_snapshot(path)
    os.remove(path)
    return found


def maps(life):
    return [found for found in life.field('status.backup.maps', []) if found['role'] != 'Other']


def promises(life):
    """Yields (arguments that name a storage, option, range of its values) for all that the record promises."""
    for found in maps(life):
        source = [*location(found['storage'], life.current), '--incarnation', found['incarnation']]
        for span in found.get('spans', []):
            yield source, '--at-revision', range(span['firstRevision'], span['lastRevision'] + 1)
            # Only the controller knows for how long no change followed the last one.
            if found['role'] == 'First' and span['from'] <= span['to']:
                yield [f'ec/{life.current}'], '--at-time', range(seconds_of(span['from']), seconds_of(span['to']) + 1)


def check_point(life, source, option, point):
    def is_withdrawn():
        return not any(promise[:2] == (source, option) and point in promise[2] for promise in promises(life))
    if is_withdrawn():
        return
    expected, is_time = life.clients.expected(), option == '--at-time'
    words = [*source, option, time_text(point)] if is_time else [*source, option, point, '--key-file', life.key_file]
    if (found := export(life, *words)) is None:
        if not within(20, is_withdrawn):  # Retention can just have removed it.
            life.complain('promise', f'{words} is promised, but cannot be restored')
        return
    if is_time:
        wrong = wrong_at_time(life, expected, found, point)
    else:
        wrong = missing([write for write in expected if write.revision <= point], found)
        wrong += [key for key, (_, revision) in found.items() if revision > point]
    life.judged['points'] += 1
    if wrong:
        life.complain('promise', f'{words} differs in {len(wrong)} keys, such as {wrong[0]}')


def await_check(life):
    """A lost object need not be known before the next check, which a backup brings forward."""
    def is_checked():
        found = maps(life)
        return found and all('checkedTime' in each and seconds_of(each['checkedTime']) > life.objects_lost_at
                             for each in found)
    if life.objects_lost_at:
        time.sleep(1)
        life.lab.insist('backup', life.current)
        if not within(200, is_checked):
            life.complain('promise', 'a storage is not checked after a backup')


def check_promises(life):
    """Both ends of each span restore from each storage, and so do points between them."""
    chance = random.Random(life.plan.seed)
    if not (promised := within(60, lambda: list(promises(life)))):
        life.complain('promise', 'nothing is promised')
    for source, option, points in promised:
        for point in sorted({points[0], points[-1], *chance.choices(points, k=3)}):
            check_point(life, source, option, point)


def check_sealed(life, write):
    """A restore also fails if only its backup needs the key, so the segment with the write is read as well."""
    for found in maps(life):
        source = [*location(found['storage'], life.current), '--incarnation', found['incarnation']]
        if write.key in (export(life, *source, '--latest') or {}):
            life.complain('clear', f'{source[0]} gives the last write without a key')
    for storage in life.storages:
        for path in storage.objects(life.current):
            if (ends := re.search(r'/log/(\d+)-(\d+)', path)) and int(ends[1]) < write.revision <= int(ends[2]):
                life.judged['seals'] += 1
                if any(sign in stored_bytes(path) for sign in (ZSTD_MAGIC, write.key.encode())):
                    life.complain('clear', f'{path} is not encrypted')
            elif '/rights-' in path and 'key' in life.plan.features and not life.imported:
                life.judged['seals'] += 1
                if any(sign in stored_bytes(path) for sign in (ZSTD_MAGIC, b'$2a$')):  # bcrypt marks its hashes so.
                    life.complain('clear', f'{path} is not encrypted')


def check_drill(life):
    """With the defaults, a trial restore of the client's data passes by itself."""
    def has_passed():
        return any(result['verdict'] == 'Passed' and result.get('keys') and 'lapse' not in result
                   for result in life.field('status.drill.history', []))
    if 'defaults' in life.plan.features:
        life.judged['trial restores'] += 1
        if not within(150, has_passed, 3):
            life.complain('restore', f'no trial restore has passed with keys: {life.field("status.drill")}')


def check_latest(life):
    """The last write can be restored; with encryption, not without the key."""
    life.clients.pause()
    expected = life.clients.expected()
    if life.has('backup.log'):
        if not within(120, lambda: life.field('status.backup.log.revision', 0) >= expected[-1].revision):
            return life.complain('restore', f'the log does not catch up: {life.field("status.backup.log")}')
    elif not life.lab.run('backup', life.current):
        return life.complain('restore', 'no backup can be made')
    if life.has('backup.encryption'):
        check_sealed(life, expected[-1])
    if restore(life, 'newest', '--latest'):
        check_cluster(life, 'newest', expected)
    else:
        life.complain('restore', 'the restore of the latest state is refused')
