"""The step in which segments of the change log are merged, and its oracle."""
import re
import time

from faults import step_kill_controller
from restores import export, promises
from storages import location
from system import within


def segments(life, storage):
    """Yields (incarnation, the revision before the first, the last revision, whether it is a merged one)."""
    for path in storage.objects(life.current):
        if name := re.search(r'/([^/]+)/log/(\d+)-(\d+)\.log(\.merged)?', path):
            yield name[1], int(name[2]), int(name[3]), bool(name[4])


def step_merge(life, chance):
    """A revision gives the same keys before and after its merge, also if the controller is killed in between."""
    storage = chance.choice(life.storages)
    if not life.field('status.backup.log') or life.migration or 'lock' in storage.spec.get('s3', {}):
        return
    time.sleep(12)
    parts = sorted(each for each in segments(life, storage)
                   if each[0] == life.field('status.backup.log.incarnation') and not each[3])
    if not parts or not life.lab.run('backup', life.current):
        return
    incarnation, _, revision, _ = chance.choice(parts[-4:])
    source = [*location(storage.spec, life.current), '--incarnation', incarnation]

    def holders():
        return {merged for own, after, through, merged in segments(life, storage)
                if own == incarnation and after < revision <= through}

    def state():
        return export(life, *source, '--at-revision', revision, '--key-file', life.key_file)

    def is_withdrawn():
        return not any(promise[0] == source and revision in promise[2] for promise in promises(life))

    if (before := state()) is None or not within(75, lambda: True in holders(), 0.2):
        return life.note(f'revision {revision} is not merged')
    if chance.random() < 0.5:
        step_kill_controller(life, chance)
        life.lab.insist('backup', life.current)  # Its check finds the unfinished merge.
    within(90, lambda: False not in holders(), 0.2)
    life.log(f'  revision {revision} is in merged segments: {holders()}')
    if (after := state()) == before:
        life.judged['merges'] += holders() == {True}
    elif after is not None or not (life.objects_lost_at or within(20, is_withdrawn)):
        life.complain('merge', f'revision {revision} of {source[0]} is not what it was before its merge')
