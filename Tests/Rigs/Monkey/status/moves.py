"""The conditions and the figures of a migration, compared with etcd at both ends."""
from collections.abc import Iterator

from records import condition, dig
from status.doubts import CHECK, FREEZE, PASS, RECORD, Wrong
from status.scene import Scene, is_present, name_of
from status.truth import Truth

ABANDONED = ('Cancelled', 'Failed', 'RolledBack')
AGE, RAISE = 45, 10 ** 9


def end(record: dict, scene: Scene, side: str) -> Truth | None:
    """The source or the destination, if a member of it serves."""
    truth = scene.truths.get(dig(record, f'spec.{side}Ref.name'))
    return truth if truth and truth.serving else None


def is_switched(record: dict) -> bool:
    return 'gateways' not in record['status'] or dig(record, 'status.gateways.switched', False)


def has_freeze(record: dict, scene: Scene) -> bool | None:
    """Whether the source has the alarm of this migration; None if that is unknown, or no alarm is used."""
    source, tag = end(record, scene, 'source'), dig(record, 'status.freezeTag')
    if source and dig(record, 'spec.cutover.freeze', 'Alarm') == 'Alarm':
        return source.has_alarm('CORRUPT', int(tag, 16)) if tag else False
    return None


def ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    phase, goal = dig(record, 'status.phase'), dig(record, 'spec.goal')
    if claim.get('status') != 'True':
        if phase == goal == 'RolledBack' and is_switched(record) and end(record, scene, 'source'):
            yield Wrong(f'{claim.get("status")} {claim.get("reason")}, but the rollback has ended', FREEZE)
        return
    if is_present(claim, record) and goal in ABANDONED and phase != goal:
        yield Wrong(f'True in the phase {phase}, but the goal is {goal}', RECORD)
    if phase == 'Completed':
        name = dig(record, 'spec.destinationRef.name')
        if not scene.record('EtcdCluster', name):
            yield Wrong('True, but the destination is deleted', PASS)
        if dig(record, 'status.lateWrites.conflictCount'):
            yield Wrong('True, but late writes conflict', RECORD)
        if condition(record, 'SourceFrozen').get('reason') == 'FreezeLifted':
            yield Wrong('True, but the freeze is lifted', RECORD)


def source_frozen(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    is_frozen, metric = has_freeze(record, scene), scene.metric('migration_source_frozen', migration=name_of(record))
    if is_frozen is not None:
        fact = f'etcd has {"the" if is_frozen else "no"} alarm of the freeze'
        if claim.get('reason') == 'WritesAfterCutover':
            # A freeze that is set again has not held.
            common = dig(record, 'status.wayBack.applied') or dig(record, 'status.frozenRevision', 0)
            if all(member.figures['revision'] <= common for member in end(record, scene, 'source').serving.values()):
                yield Wrong(f'False WritesAfterCutover, but the source has no revision after {common}', FREEZE)
        elif claim.get('status') == str(not is_frozen):
            yield Wrong(f'{claim["status"]} {claim["reason"]}, but {fact}', FREEZE)
        if metric == 1 and not is_frozen:
            yield Wrong(f'its metric is 1, but {fact}', FREEZE)


def destination_frozen(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    """Also judges the rule behind it: after a rollback, two writable ends have a warning."""
    if not (destination := end(record, scene, 'destination')):
        return
    is_frozen, source = destination.has_alarm('CORRUPT'), end(record, scene, 'source')
    if claim.get('status') == 'True' and not is_frozen or claim.get('reason') == 'FreezeLifted' and is_frozen:
        yield Wrong(f'{claim["status"]} {claim["reason"]}, but etcd has {"an" if is_frozen else "no"} alarm', FREEZE)
    if dig(record, 'status.phase') != 'RolledBack':
        return
    findings = [found.get('finding', {}) for found in scene.report.get('migrations', [])]
    findings += scene.reported('clusters', destination.name).get('findings', [])
    has_warning = any(finding.get('severity', 'Info') != 'Info' for finding in findings)
    # Where gateways stop the writes, a way back has returned the clients and all their keys.
    is_fenced = dig(record, 'spec.cutover.freeze') == 'Gateway' and dig(record, 'status.wayBack.state') == 'Returned'
    if source and not (has_warning or is_frozen or is_fenced or source.has_alarm('CORRUPT')):
        yield Wrong('both ends take writes after the rollback, and the report has no warning', FREEZE)
    if (left := scene.life.status.left_behind.get(name_of(record))) and not has_warning:
        yield Wrong(f'only the destination has {left} keys, and the report has no warning', FREEZE)


def proven(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    name = name_of(record)
    shown = {'True': claim.get('status') == 'True',
             'its metric is 1': scene.metric('migration_equal', migration=name) == 1,
             'the report says Equal': scene.reported('migrations', name).get('verdict') == 'Equal'}
    if shown['True'] and dig(record, 'status.phase') in ABANDONED:
        yield Wrong(f'True in the phase {dig(record, "status.phase")}', FREEZE)
    if scene.life.status.left_behind.get(name):
        yield from (Wrong(f'{text}, but only the destination has some keys', FREEZE) for text in shown if shown[text])


def synced(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') != 'True':
        return
    source, applied = end(record, scene, 'source'), dig(record, 'status.applied', 0)
    if (span := source and source.span('revision', AGE)) and applied < span[0]:
        yield Wrong('True, but the destination is far behind', FREEZE, f'{applied}, not in {span}')
    if (silent := scene.truths.get(dig(record, 'spec.sourceRef.name'))) and not silent.running:
        yield Wrong('True, but no member of the source runs', PASS)


def way_back(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    source, destination = end(record, scene, 'source'), end(record, scene, 'destination')
    if claim.get('status') != 'True' or not (span := destination and destination.span('revision', AGE)):
        return
    if claim.get('reason') == 'Recording':
        if not span[0] <= (recorded := dig(record, 'status.wayBack.recorded', 0)) <= span[1]:
            yield Wrong('True, but no recent revision is recorded', FREEZE, f'{recorded}, not in {span}')
    elif source and (revision := source.witness.figures['revision']) < span[0]:
        yield Wrong('True, but the source is far behind', FREEZE, f'{revision}, not in {span}')


def revision_raised(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    serving = end(record, scene, 'source' if dig(record, 'status.phase') == 'RolledBack' else 'destination')
    if serving and (applied := dig(record, 'status.applied')):
        revision = serving.witness.figures['revision']
        if claim.get('status') == str(revision < applied + RAISE):
            yield Wrong(f'{claim["status"]}, but etcd shows the opposite', PASS, f'{revision} after {applied}')


def cut_over(claim: dict, record: dict, _: Scene) -> Iterator[Wrong]:
    if claim and (phase := dig(record, 'status.phase')) in ('Completed', *ABANDONED):
        yield Wrong(f'it outlives the migration, which is {phase}', PASS)


def figures(record: dict, scene: Scene) -> Iterator[Wrong]:
    name, status, source = name_of(record), record['status'], end(record, scene, 'source')
    lags = {'the record': status.get('lagRevisions'),
            'the report': scene.reported('migrations', name).get('lagRevisions'),
            'the metric': scene.metric('migration_lag_revisions', migration=name)}
    lags = {where: lag for where, lag in lags.items() if lag is not None}
    if status.get('phase') in ABANDONED:
        yield from (Wrong(f'{where} has a lag, but nothing follows', FREEZE, f'{lag}') for where, lag in lags.items())
    if (left := scene.life.status.left_behind.get(name)) and dig(status, 'rollback.newerKeys.created') != left:
        yield Wrong(f'only the destination has {left} keys', CHECK, f'the record says {status.get("rollback")}')
    if not source or 'applied' not in status:
        return
    revision = source.witness.figures['revision']
    is_left = status['phase'] == 'Completed' and dig(status, 'wayBack.state', 'Recording') == 'Recording'
    if is_left and revision > status.get('frozenRevision', revision):
        for where in (where for where in lags if lags[where] == 0):
            yield Wrong(f'{where} has the lag 0, but the source has changed since its freeze', FREEZE)
    if status['phase'] in ('Replaying', 'Ready') and lags and (span := source.span('revision', AGE)):
        if not span[0] <= status.get('sourceRevision', 0) <= span[1] or status['applied'] > span[1]:
            yield Wrong('sourceRevision or applied is not a recent revision of the source', FREEZE,
                        f'{status.get("sourceRevision")} and {status["applied"]}, not in {span}')
        for where, lag in lags.items():
            if not span[0] - status['applied'] <= lag <= span[1] - min(span[0], status['applied']):
                yield Wrong(f'{where} has a wrong lag', FREEZE, f'{lag} after {status["applied"]}; etcd had {span}')
