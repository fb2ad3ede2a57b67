"""The conditions of a cluster that etcd and the processes can refute."""
import re
import time
from collections.abc import Iterator

from records import condition, dig, seconds_of
from status.doubts import CHECK, PASS, PROBE, RECORD, USERS, USERS_OF_3_4, Wrong
from status.scene import Scene, is_present, name_of


def is_local(record: dict) -> bool:
    return dig(record, 'spec.provider', 'Local') == 'Local'


def spec_differences(record: dict, scene: Scene) -> Iterator[str]:
    truth, spec = scene.truths[name_of(record)], record['spec']
    if not is_local(record) or spec.get('paused'):
        return
    if truth.listed and len(truth.voters) != spec['size']:
        yield f'etcd has {len(truth.voters)} voters instead of {spec["size"]}'
    for name, member in truth.serving.items():
        if name in truth.voters and member.version != spec['version']:
            yield f'{name} runs {member.version} instead of {spec["version"]}'
        for flag, value in spec.get('args', {}).items():
            if name in truth.voters and member.flags.get(flag) != value:
                yield f'{name} runs without --{flag}={value}'


def user_differences(record: dict, scene: Scene) -> Iterator[Wrong]:
    member = scene.truths[name_of(record)].witness
    if not member or not is_local(record) or not dig(record, 'spec.auth.enabled'):
        return
    patience = USERS_OF_3_4 if member.version.startswith('3.4.') else USERS
    if member.needs_login is False:
        yield Wrong('True, but etcd requires no login', patience)
    for user in dig(record, 'spec.auth.users', []):
        if user['name'] == 'app' and member.roles_of_app not in (None, set(user['roles'])):
            yield Wrong(f'True, but the user app has the roles {sorted(member.roles_of_app)}', patience)


def ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth, status = scene.truths[name_of(record)], record['status']
    doubted = [kind for kind in ('Consistent', 'UsersReady') if condition(record, kind).get('status') == 'False']
    if claim.get('status') != 'True':
        users = condition(record, 'UsersReady')
        is_done = (status['phase'] == 'Running' and status.get('observedGeneration') == record['metadata']['generation']
                   and not doubted and users.get('status', 'True') == 'True' and not dig(record, 'spec.paused')
                   and not dig(record, 'spec.hibernated') and not any(spec_differences(record, scene)))
        if truth.is_whole and (is_done or claim.get('reason') in ('MembersMissing', 'QuorumLost')):
            yield Wrong(f'{claim.get("status")} {claim.get("reason")}, but all voters serve', PASS)
        return
    for name in truth.voters or [member['name'] for member in status.get('members', []) if member['role'] != 'Learner']:
        if truth.is_silent(name):
            yield Wrong(f'True, but {name} does not serve', PROBE)
    for kind in doubted:
        yield Wrong(f'True, but {kind} is False', RECORD)
    yield from user_differences(record, scene)
    if not is_present(claim, record):
        yield Wrong('True of a former generation', PASS)
    elif differences := list(spec_differences(record, scene)):
        # A member can leave by itself, but the controller knows which spec it has not carried out.
        is_known = status.get('observedGeneration') != record['metadata']['generation']
        yield Wrong('True, but the members are not what the spec says', RECORD if is_known else PASS, differences[0])


def available(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth = scene.truths[name_of(record)]
    if claim.get('status') == 'True' and truth.is_down:
        yield Wrong('True, but no member serves', PROBE)
    if claim.get('status') == 'False' and truth.is_whole:
        yield Wrong(f'False {claim["reason"]}, but all voters serve', PASS)


def progressing(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('reason') == 'UpToDate' and is_present(claim, record):
        for difference in spec_differences(record, scene):
            yield Wrong(f'UpToDate, but {difference}', PASS)


def retired(record: dict, scene: Scene) -> Iterator[Wrong]:
    """A retired cluster is not inspected, so its record claims only this."""
    truth, shown = scene.truths[name_of(record)], dig(record, 'status.retirement', {})
    if condition(record, 'Ready').get('status') == 'True':
        yield Wrong('Ready is True', RECORD)
    if condition(record, 'Available').get('status') == 'True' and truth.is_down:
        yield Wrong('Available is True, but no member serves', PROBE)
    if scene.reported('clusters', name_of(record)).get('state') == 'OK':
        yield Wrong('the report says OK', RECORD)
    if name_of(record) == scene.life.current:
        yield Wrong('the clients were sent there', PASS)
    if shown.get('state') == 'Stopped' and truth.serving:
        yield Wrong(f'Stopped, but {sorted(truth.serving)} serve', PASS)
    if shown.get('freezeTag') and truth.has_alarm('CORRUPT') is False:
        yield Wrong('it answers without its freeze', PASS)


def paused(claim: dict, record: dict, _: Scene) -> Iterator[Wrong]:
    if (claim.get('status') == 'True') != dig(record, 'spec.paused', False):
        yield Wrong(f'{claim.get("status", "missing")}, but spec.paused is {dig(record, "spec.paused")}', PASS)


def consistent(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth, life = scene.truths[name_of(record)], scene.life
    if claim.get('status') == 'False' and not life.imported and not life.status.has_seen_damage:
        yield Wrong('False, but the monkey has damaged no member', CHECK, claim['message'])
    times = [each['time'] for each in dig(record, 'status.inspections', [])
             if each['type'] == 'Consistency' and 'time' in each]
    if claim.get('status') != 'True' or not times:
        return
    compared = seconds_of(times[0]) + 1
    shown = {int(member['id'], 16) for member in dig(record, 'status.members', []) if member.get('id')}
    if any(moment > compared and (truth.ids & shown) - ids for ids, moment in truth.lists.items()):
        yield Wrong('True by a comparison from before a member joined', RECORD, f'{times[0]}: {claim["message"]}')
    if (age := re.search(r'\b(\d+)s old', claim['message'])) and time.time() - compared > int(age[1]) + 60:
        yield Wrong('its message understates the age of the comparison', RECORD, f'{times[0]}: {claim["message"]}')
    for revision in {revision for member in truth.serving.values() for revision in member.counts}:
        if len({member.counts[revision] for member in truth.serving.values() if revision in member.counts}) > 1:
            yield Wrong('True, but the members have different numbers of keys', CHECK, f'at revision {revision}')


def users_ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') == 'True':
        yield from user_differences(record, scene)
        if scene.truths[name_of(record)].is_down and not dig(record, 'spec.hibernated'):
            yield Wrong('True, but no member can show its users', PROBE)


def users_required(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    member = scene.truths[name_of(record)].witness
    if claim and member and member.needs_login and condition(record, 'UsersReady').get('status') == 'True':
        yield Wrong('it exists, but the users are applied and etcd requires a login', PASS)


def learners_ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth = scene.truths[name_of(record)]
    if claim.get('status') != 'True':
        return
    if truth.is_down:
        yield Wrong('True, but there is no leader to follow', PROBE)
    learners = {member['name'] for member in truth.listed if member['learner']}
    for name in (member['name'] for member in dig(record, 'status.learners', [])):
        if name not in truth.running or truth.listed and name not in learners:
            yield Wrong(f'True, but {name} does not run as a learner', PROBE)


def restored(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    """The oracles `restore` and `lost` judge the keys."""
    member, revision = scene.truths[name_of(record)].witness, dig(record, 'status.restore.revision', 0)
    if claim.get('status') == 'True' and member and member.figures['revision'] < revision:
        yield Wrong(f'True, but etcd is behind the restored revision {revision}', PASS)


def slow(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth = scene.truths[name_of(record)]
    if claim.get('status') == 'True' and truth.is_whole and all(each.delay < 0.1 for each in truth.serving.values()):
        yield Wrong('True, but all members answer at once', CHECK)


def shares_machine(urls: list[str]) -> bool:
    """Each machine of a life has an address of its own."""
    return len({url.rsplit(':', 1)[0] for url in urls}) < len(urls)


def placed(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    truth = scene.truths[name_of(record)]
    if truth.is_whole and not dig(record, 'spec.learners'):
        is_shared = shares_machine([truth.serving[name].flags['url'] for name in truth.voters])
        if claim.get('reason') == ('Spread' if is_shared else 'MachineShared'):
            yield Wrong(f'{claim["reason"]}, but {"some" if is_shared else "no"} voters share a machine', PASS)
