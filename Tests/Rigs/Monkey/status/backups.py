"""The conditions of backups and of the change log, compared with the storages and with etcd."""
import contextlib
import re
from collections.abc import Iterator

from records import condition, dig, seconds_of
from restores import ZSTD_MAGIC
from status.doubts import CHECK, PASS, RECORD, Wrong
from status.scene import Scene, name_of
from storages import stored_bytes

# Logged allows three intervals and 90 seconds.
LOG_AGE = 120


def is_missing(backup: dict, scene: Scene) -> bool:
    """A lost object need not be known before the next check."""
    paths = scene.objects(dig(backup, 'status.storage', {}), dig(backup, 'spec.clusterRef.name'))
    checked = dig(backup, 'status.checkedTime') or dig(backup, 'status.completionTime')
    return (paths is not None and bool(checked) and seconds_of(checked) > scene.life.objects_lost_at
            and not any(f'-{name_of(backup)}-' in path and path.endswith('manifest.json') for path in paths))


def stored(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') == 'True' and is_missing(record, scene):
        yield Wrong('True, but the storage lacks its manifest', PASS)


def removed(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    paths = claim and scene.objects(dig(record, 'status.storage', {}), dig(record, 'spec.clusterRef.name'))
    if claim.get('status') == 'False' and paths and not any(f'-{name_of(record)}-' in path for path in paths):
        if not scene.life.troubles:
            yield Wrong('False, but the storage has none of its files', CHECK)


def ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    phase, data = dig(record, 'status.phase'), condition(record, 'Consistent')
    if claim.get('status') == 'True':
        yield from stored(claim, record, scene)
        if phase != 'Succeeded' or data.get('status') == 'False':
            yield Wrong(f'True in the phase {phase}, with Consistent {data.get("reason")}', RECORD)
    elif phase == 'Succeeded' and data.get('status') == condition(record, 'Stored').get('status') == 'True':
        yield Wrong(f'{claim.get("status")} {claim.get("reason")}, but it is stored and consistent', PASS)


def consistent(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    name, status = dig(record, 'spec.clusterRef.name'), record.get('status', {})
    member = name in scene.truths and scene.truths[name].witness
    is_same_history = status.get('incarnation') == dig(scene.record('EtcdCluster', name), 'status.incarnation')
    if claim.get('status') == 'True' and member and is_same_history:
        if (keys := member.counts.get(status.get('revision'))) not in (None, status.get('keys', 0)):
            yield Wrong(f'True with {status.get("keys")} keys, but etcd had {keys} at its revision', CHECK)


def backup_ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') == 'True':
        backup = scene.record('EtcdBackup', dig(record, 'status.backup.lastBackup'))
        if not backup or is_missing(backup, scene):
            yield Wrong('True, but the newest backup is gone', PASS, dig(record, 'status.backup.lastBackup', ''))


def segments(record: dict, scene: Scene) -> list[tuple[int, str]] | None:
    """The last revision and the path of each segment of the present log; None if the monkey has removed objects."""
    paths = scene.objects(dig(record, 'spec.backup.storage', {}), name_of(record))
    pattern = re.compile(f'/{dig(record, "status.backup.log.incarnation")}/log/\\d+-(\\d+)\\.log')
    if paths is None or scene.life.objects_lost_at:
        return None
    return sorted((int(found[1]), path) for path in paths if (found := pattern.search(path)))


def logged(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    revision = dig(record, 'status.backup.log.revision')
    if claim.get('status') != 'True' or revision is None:
        return
    if (span := scene.truths[name_of(record)].span('revision', LOG_AGE)) and not span[0] <= revision <= span[1]:
        yield Wrong('True, but the log is not at a recent revision of etcd', PASS, f'{revision}, not in {span}')
    if (found := segments(record, scene)) is not None:
        if revision > (end := max([dig(record, 'status.backup.revision', 0), *(last for last, _ in found)])):
            yield Wrong('True, but the storage ends before the logged revision', PASS, f'{end} < {revision}')


def drilled(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    passed = [result for result in dig(record, 'status.drill.history', []) if result['verdict'] == 'Passed']
    member = scene.truths[name_of(record)].witness
    if claim.get('status') != 'True':
        return
    if member and member.figures['keys'] and not any(result.get('keys') for result in passed):
        yield Wrong('True, but no trial restore has passed with keys', PASS)
    backups = [scene.record('EtcdBackup', result.get('backup')) for result in passed]
    if backups and all(condition(backup, 'Consistent').get('reason') == 'Withdrawn' for backup in backups):
        yield Wrong('True, but all tested backups are withdrawn', PASS)


def encrypted(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    """Reads the start of the oldest and of the newest segment; random bytes of more would contain the sign."""
    found = claim.get('status') == 'True' and segments(record, scene) or []
    for _, path in found[:1] + found[-1:]:
        with contextlib.suppress(OSError):
            if ZSTD_MAGIC in stored_bytes(path)[:2048]:
                yield Wrong('True, but a segment can be read without a key', PASS, path)
