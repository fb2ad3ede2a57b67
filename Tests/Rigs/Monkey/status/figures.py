"""The figures of a cluster in its record, in the report and in the metrics, compared with etcd."""
import re
from collections.abc import Iterator

from records import condition, dig
from status.doubts import COUNT, PASS, PROBE, RECORD, Wrong
from status.scene import Scene, name_of
from status.truth import Truth

PROBE_AGE, COUNT_AGE = 45, 70
# Keys and pages can come and go between two looks.
SLACK = {'revision': 0, 'raftTerm': 0, 'keys': 10, 'dbSize': 64 << 10, 'dbSizeInUse': 64 << 10}
CLUSTER_METRICS = {'votingMembers': 'members', 'readyMembers': 'members_ready', 'revision': 'revision',
                   'raftTerm': 'raft_term'}
MEMBER_METRICS = {'revision': 'revision', 'keys': 'keys', 'keysRevision': 'keys_revision', 'dbSize': 'db_size_bytes',
                  'dbSizeInUse': 'db_in_use_bytes', 'up': 'up'}
Faults = Iterator[tuple[str, Wrong]]


def number(value: float | str) -> float:
    """Also reads a size such as 20Ki."""
    digits, unit = re.fullmatch(r'([\d.e+]+)(\w*)', str(value)).groups()
    return float(digits) * {'': 1, 'k': 1e3, 'M': 1e6, 'G': 1e9, 'Ki': 1 << 10, 'Mi': 1 << 20, 'Gi': 1 << 30}[unit]


def views(record: dict, scene: Scene) -> dict[str, dict]:
    """The three places that show figures, each in the form of a status."""
    name = name_of(record)

    def measured(names: dict[str, str], prefix: str, **labels: str) -> dict:
        found = {figure: scene.metric(prefix + metric, cluster=name, **labels) for figure, metric in names.items()}
        return {figure: int(value) for figure, value in found.items() if value is not None}
    members = [{'name': labels['member'], **measured(MEMBER_METRICS, 'member_', member=labels['member'])}
               for metric, labels, _ in scene.metrics if metric == 'member_up' and labels['cluster'] == name]
    return {'the record': record['status'], 'the report': scene.reported('clusters', name),
            'the metrics': {**measured(CLUSTER_METRICS, 'cluster_'), 'members': members}}


def counted_revisions(record: dict, scene: Scene) -> set[int]:
    """The revisions of which Lodestone claims to know the number of keys."""
    found = {member.get('keysRevision') for view in views(record, scene).values() for member in view.get('members', [])}
    return {*found, dig(record, 'status.backup.revision')} - {None, 0}


def moving(shown: dict, truth: Truth, where: str, member: str = '') -> Faults:
    """A figure that writes change must be one that etcd had a short time ago."""
    for figure in SLACK.keys() & shown.keys():
        is_count = figure == 'keys'
        if is_count and shown.get('keysStale'):
            continue
        if span := truth.span(figure, COUNT_AGE if is_count else PROBE_AGE, member):
            slack = SLACK[figure] + (span[1] // 8 if figure.startswith('db') else 0)
            if not span[0] - slack <= number(shown[figure]) <= span[1] + slack:
                yield figure, Wrong(f'{where} has a value for {member or "the cluster"} that etcd has not had lately',
                                    COUNT if is_count else PROBE, f'{shown[figure]}, not in {span}')


def of_member(shown: dict, truth: Truth, where: str) -> Faults:
    name = shown['name']
    is_up = shown.get('phase') == 'Running' or shown.get('up') == 1
    if is_up and name in truth.voters and truth.is_silent(name) or is_up and name not in truth.running:
        yield 'members', Wrong(f'{where} shows {name} as running, but it does not serve', PROBE)
    if where == 'the record' and name not in truth.running and 'revision' in shown and 'figuresTime' not in shown:
        yield 'revision', Wrong(f'{name} does not run, but {where} shows its revision without an age', PROBE)
    if not (member := truth.serving.get(name)) or name not in truth.voters:
        return
    yield from moving(shown, truth, where, name)
    if not is_up:
        yield 'members', Wrong(f'{where} shows {name} as not running, but it serves', PASS)
        return
    role = 'Leader' if member.leader == member.id else 'Follower'
    if shown.get('role', role) != role:
        yield 'leader', Wrong(f'{where} shows {name} as {shown["role"]}, but it is {role}', PROBE)
    if shown.get('version', member.version) != member.version:
        yield 'version', Wrong(f'{where} has {shown["version"]} for {name}, but it runs {member.version}', PROBE)
    if shown.get('id') and int(shown['id'], 16) != member.id:
        yield 'members', Wrong(f'{where} has the ID {shown["id"]} for {name}, but it is {member.id:x}', PROBE)
    if 'keys' not in shown or shown.get('keysStale'):
        yield 'keys', Wrong(f'{where} has no recent number of keys for {name}', PASS)
    elif (keys := member.counts.get(shown.get('keysRevision'))) not in (None, shown['keys']):
        # The first count of a member with a new history can take a minute.
        yield 'keys', Wrong(f'{where} has a wrong number of keys for {name}', PASS,
                            f'{shown["keys"]} at revision {shown["keysRevision"]}, not {keys}')


def of_cluster(shown: dict, truth: Truth, where: str) -> Faults:
    silent = [name for name in truth.voters if truth.is_silent(name)]
    ready, listed = shown.get('readyMembers'), {member['name'] for member in shown.get('members', [])}
    if ready and truth.is_down:
        yield 'readyMembers', Wrong(f'{where} has {ready}, but no member serves', PROBE)
    if not truth.listed:
        return
    if ready is not None and ready > len(truth.voters) - len(silent):
        yield 'readyMembers', Wrong(f'{where} has {ready}, but of {truth.voters}, {silent} do not serve', PROBE)
    if ready is not None and ready < len(serving := truth.serving.keys() & set(truth.voters)):
        yield 'readyMembers', Wrong(f'{where} has {ready}, but {sorted(serving)} serve', PASS)
    if listed and (unlisted := set(truth.voters) - listed - {''}):
        yield 'members', Wrong(f'{where} lacks {sorted(unlisted)}', PROBE)
    if not truth.is_whole:
        return
    # A member that is being replaced stays in the status for a time.
    if shown.get('votingMembers', len(truth.voters)) != len(truth.voters):
        yield 'members', Wrong(f'{where} has {shown["votingMembers"]} voters, but etcd has {truth.voters}', PASS)
    yield from moving({figure: shown[figure] for figure in ('revision', 'raftTerm') if figure in shown}, truth, where)
    leaders = [name for name, member in truth.serving.items() if member.id == member.leader]
    if leaders and shown.get('leader') and shown['leader'] not in leaders:
        yield 'leader', Wrong(f'{where} has {shown["leader"]}, but {leaders[0]} leads', PROBE)
    versions = {member.version for member in truth.serving.values()}
    if len(truth.serving) == len(truth.running) and shown.get('version') and shown['version'] not in versions:
        yield 'version', Wrong(f'{where} has {shown["version"]}, but the members run {sorted(versions)}', PROBE)
    if shown.get('clusterID') and int(shown['clusterID'], 16) != truth.witness.cluster_id:
        yield 'clusterID', Wrong(f'{where} has {shown["clusterID"]}, but etcd has {truth.witness.cluster_id:x}', PASS)


def figures(record: dict, scene: Scene) -> Faults:
    """Yields the name of a figure with each fault. A cluster that Lodestone calls Unknown claims none."""
    truth = scene.truths[name_of(record)]
    if condition(record, 'Available').get('status') not in ('True', 'False'):
        return
    for where, shown in views(record, scene).items():
        yield from of_cluster(shown, truth, where)
        for member in shown.get('members', []):
            yield from of_member(member, truth, where)
            if (member.get('keysDiffer') or member.get('revisionDiffers')) and not scene.life.imported:
                if not scene.life.status.has_seen_damage:
                    yield 'keys', Wrong(f'{where} marks {member["name"]} as different, but none is damaged', RECORD)
    if truth.is_whole:
        alarms = sorted({alarm['type'] for alarm in dig(record, 'status.alarms', [])})
        if alarms != (real := sorted({kind for kind, _ in truth.witness.alarms})):
            yield 'alarms', Wrong(f'the record has {alarms}, but etcd has {real}', PROBE)
