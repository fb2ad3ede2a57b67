"""The steps that test what a move with the defaults leaves behind, and their oracles."""
import contextlib
import math
import random
import time

from etcd import first
from life import Life
from migration import Contest, Migration, is_switching
from records import dig
from retired.forgotten import LEASE_SECONDS, Reader, Renewer, Writer
from settling import check_writes
from status.hands import alarms, by_hand, disarm, is_calm, write_keys
from system import within

CORRUPT = 2
# A lease counts as renewed for two of its TTLs, and with users its holder gets five minutes to arrive.
STOP_LIMIT, STOP_LIMIT_WITH_USERS = 120, 420
LOOK_LIMIT = 75


def reach(move: Migration, phase: str) -> bool:
    def is_there() -> bool:
        status = move.status()
        return status.get('phase') == phase and not is_switching(status)
    if found := within(150, is_there):
        move.follow()
    return found


def prepare(life: Life, chance: random.Random) -> Migration:
    """A migration with the defaults. Each step brings its own clients, so the usual contest does not take place."""
    move = Migration(life, chance, is_standby=False, is_contested=False)
    move.spec.update(destination={'size': 1})
    del move.spec['wayBack']
    return move


def cut_over(move: Migration) -> bool:
    """Returns whether the client writes to the destination. If not, the end of the life judges the migration."""
    life = move.life
    move.apply()
    if life.migration:
        move.ask('approve', 'Completed')
    if not (move.goal and reach(move, 'Completed')):
        return False
    return life.clients.paused or within(60, lambda: life.clients.acknowledged[-1].cluster == move.destination)


def await_rollback(move: Migration) -> bool:
    if not (is_back := move.goal == 'RolledBack' and reach(move, 'RolledBack')):
        move.life.complain('stuck', f'the rollback does not end: {move.status().get("message")}')
    return is_back


def check_retired(life: Life, name: str, successor: str) -> None:
    def shown() -> tuple:
        return dig(life.lab.report(name), 'state'), dig(life.lab.get('ec', name), 'status.retirement.successor')
    life.judged['retirements'] += 1
    if not within(20, lambda: shown()[0] != 'OK' and shown()[1] == successor):
        life.complain('retired', f'{name} has the state and the successor {shown()} after the move to {successor}')


def check_silence(life: Life, reader: Reader) -> None:
    limit = STOP_LIMIT_WITH_USERS if life.had_users else STOP_LIMIT
    life.judged['forgotten readers'] += 1
    if not within(limit, lambda: time.time() - reader.served > 8):
        life.complain('stale', f'{reader.cluster} still answers a forgotten reader after {limit} s')


def lacks_lease(life: Life, name: str, lease: int) -> bool:
    granted = []
    by_hand(life, name, lambda etcd: granted.append(first(etcd.call('Lease/LeaseTimeToLive', (1, lease)), 4)))
    return granted == [0]


def let_writes_in(move: Migration, name: str, count: int, is_lease_lost: bool = False) -> None:
    """A person disarms the alarm of a retired cluster that still answers, and writes there.

    A lease that is renewed only there is critical by itself, so its finding says nothing about the writes.
    """
    life, prefix, frozen = move.life, f'hand/{move.life.step}/late/', []

    def is_frozen() -> bool:
        frozen.clear()
        by_hand(life, name, lambda etcd: frozen.extend(first(alarm, 2) == CORRUPT for alarm in alarms(etcd)), 0)
        return any(frozen)

    def is_reported() -> bool:
        findings = dig(life.lab.report(name), 'findings', []) + [
            found.get('finding', {}) for found in dig(life.lab.read('/report'), 'migrations', [])]
        problems = [finding['message'] for finding in findings if finding.get('severity') == 'Critical']
        return any(not (is_lease_lost and 'two holders' in problem) for problem in problems)

    def is_copied() -> bool:
        return not was_frozen and len(life.read(prefix)[1]) == count
    was_frozen, was_reported = is_frozen(), is_reported()
    if not was_frozen and 'SourceWritable' not in move.accepted:
        life.complain('thawed', f'{name} is not frozen, although a client renews a lease there')
    if not by_hand(life, name, lambda etcd: (disarm(etcd), write_keys(etcd, prefix, count)), 10):
        return life.note(f'{name} has not taken the writes of a person')
    life.judged['changes by hand'] += 1
    if was_frozen and not within(LOOK_LIMIT, is_frozen, 3):
        life.complain('thawed', f'the freeze of {name} has not returned after {LOOK_LIMIT} s')
    if was_reported:
        life.complain('red', f'{name} has a critical finding before any client has written there')
    elif count and not within(LOOK_LIMIT, lambda: is_reported() or is_copied(), 2):
        life.complain('green', f'no critical finding reports {count} writes to the retired cluster {name}')
    life.status.await_verdict()


def step_forget_clients(life: Life, chance: random.Random) -> None:
    """A reader and a writer stay at the source, and the owner deletes the migration, at once or later."""
    is_early = chance.random() < 0.5
    if not is_calm(life):
        return
    move, reader = prepare(life, chance), Reader(life, life.current)
    # Without an alarm, a writer at the members makes each attempt fail.
    writer = None if life.field('spec.auth.enabled') else Writer(life, life.current)
    if is_moved := cut_over(move):
        if not is_early:
            check_silence(life, reader)
        move.delete()
        time.sleep(10)  # A source that opens again takes writes meanwhile.
        check_retired(life, move.source, move.destination)
        if 'stale' not in life.complaints:
            check_silence(life, reader)
    reader.stop()
    if writer:
        writer.stop()
        if lost := is_moved and writer.acknowledged - life.read(writer.prefix)[1].keys():
            life.complain('lost', f'{life.current} lacks {len(lost)} writes that {move.source} has acknowledged')
    if is_moved:
        move.end()


def step_stop_controller(life: Life, chance: random.Random) -> None:
    """The holder of a lock stays at the source, while no controller runs for longer than its TTL."""
    holder_options = chance.choice([(), (), ('--members',)])
    if not is_calm(life):
        return
    move = prepare(life, chance)
    contest = move.contest = Contest(move, (holder_options, math.inf), ((), 0), LEASE_SECONDS, 'forgotten')
    contest.begin()
    if is_moved := cut_over(move):
        within(20, lambda: contest.rival.cluster == life.current and contest.rival.access)
        if 'LeasesWithoutGateway' in move.accepted:
            contest.end('the spec accepts that a lock gets two holders without a controller')
        life.judged['stopped controllers'] += 1
        life.trouble('controller', LEASE_SECONDS + 12, lambda: [each.start() for each in life.lab.controllers])
        for controller in life.lab.controllers:
            controller.kill()
        life.timers[-1].join()
    contest.end('the holder stops')
    if is_moved:
        move.end()


def step_lift_freeze(life: Life, chance: random.Random) -> None:
    """After a cut-over, a person disarms the alarm of the source, and mostly writes there."""
    count = chance.choice([0, 5, 5])
    if not is_calm(life):
        return
    move, renewer = prepare(life, chance), Renewer(life, life.current)
    if is_moved := cut_over(move):
        let_writes_in(move, move.source, count)
    renewer.stop()
    if is_moved:
        move.end()


def step_undo_move(life: Life, chance: random.Random) -> None:
    """The client writes to the destination, and the owner rolls back: at once, or when the source has stopped."""
    is_early = chance.random() < 0.4
    if not is_calm(life) or not cut_over(move := prepare(life, chance)):
        return
    time.sleep(5)
    if not is_early:
        within(STOP_LIMIT, lambda: not life.lab.members(move.source))
    move.roll_back()
    if await_rollback(move):
        life.judged['rollbacks'] += 1
        check_writes(life)
        check_retired(life, move.destination, move.source)
        move.end()


def step_write_after_rollback(life: Life, chance: random.Random) -> None:
    """A rollback that may lose writes leaves keys at the destination. The clients pause, so they lose none."""
    count, seen = chance.choice([1, 40, 300]), []
    if not is_calm(life):
        return
    life.clients.pause()
    with contextlib.ExitStack() as pause:
        pause.callback(life.clients.resume)
        if not cut_over(move := prepare(life, chance)) or not by_hand(
                life, move.destination,
                lambda etcd: (write_keys(etcd, f'hand/{life.step}/', count), seen.append(etcd.revision()))):
            return
        renewer = Renewer(life, move.destination)
        move.ask('rollback', 'RolledBack', '--lose-writes')
        if not await_rollback(move):
            return renewer.stop()
        if (revision := life.read('none')[0]) <= seen[-1]:
            life.complain('order', f'{move.source} serves at revision {revision}, but clients have seen {seen[-1]}')
    life.status.left_behind[move.name] = count
    life.status.await_verdict()
    del life.status.left_behind[move.name]
    # A rollback that loses writes need not keep the destination running for a lease that only this cluster has.
    if not life.complaints and not within(20, lambda: time.time() - renewer.served > 4):
        let_writes_in(move, move.destination, 7, lacks_lease(life, move.source, renewer.lease))
    renewer.stop()
    move.end()
