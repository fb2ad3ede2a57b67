"""The steps in which a mistake of the owner makes two clusters of one."""
import concurrent.futures
import contextlib
import math
import random
import time
from collections.abc import Iterator

from clients import missing
from etcd import Etcd
from life import Life
from nodes.marks import Mark, read_marks, write_marks
from nodes.nights import NO_CONTROLLER, check_untouched, cut_off, harm, settled_voters
from nodes.owner import run_on
from nodes.reunion import Reunion, serving_clusters
from nodes.stored import check_abandoned, check_log
from storages import location
from system import unblock

WRITES = [0, 1, 5, 5, 20]


@contextlib.contextmanager
def splitting(life: Life, voters: list[dict]) -> Iterator[list[str]]:
    """The client pauses, so that only marked writes are on one side alone. Yields the names of the voters."""
    names = [member['name'] for member in voters]
    life.troubles.add('split')
    life.clients.pause()
    write_marks(life, names, 1)
    yield names
    life.clients.resume()
    life.trouble('split', 1)
    life.judged['splits'] += 1
    check_untouched(life, [])
    if not life.complaints and life.has('backup.log'):
        check_log(life, names[0])


def reunite(life: Life, chance: random.Random, sides: list[tuple[list[str], list[Mark]]]) -> list[str]:
    """The owner prefers one of the sides, whose writes must stay as they were. Returns its members."""
    wanted, marks = chance.choice(sides)
    life.log(f'  {serving_clusters(life)} serve; the owner wants the line of {wanted}')
    Reunion(life, wanted).run(chance)
    if life.complaints:
        return wanted
    live = read_marks(life, wanted[0]) or {}
    if lost := missing(marks, live):
        life.complain('lost', f'the owner has chosen the line of {wanted}, but {len(lost)} of its writes are gone')
    check_abandoned(life, {mark.key for _, own in sides for mark in missing(own, live)})
    return wanted


def accept_loss(life: Life, common_revision: int, forced_revision: int, kept_revision: int) -> None:
    """The controller may have seen the revision go back, as clients would: to that of the forced member, or from it.

    Or it has stored a change of one line, and found another one at that revision.
    """
    history = life.field('status.history', {})
    lower, highest = history.get('lowerRevision', math.inf), history.get('highestRevision', 0)
    is_forked = common_revision < history.get('forkedRevision', 0) <= min(forced_revision, kept_revision)
    if is_forked or lower <= forced_revision < highest or lower <= kept_revision < highest <= forced_revision:
        life.lab.run('accept', 'a', '--lost-revision', str(highest))


def calling_gone(names: list[str]) -> list[str]:
    return ['recover', 'a', '--here', '--gone', ','.join(names)]


def step_wrong_owner(life: Life, chance: random.Random) -> None:
    """A machine is cut off, and its owner calls the others gone. It may still reach backups in a directory."""
    if not (voters := settled_voters(life, chance)):
        return
    storage, options = life.storages[0].spec, []
    if chance.random() < 0.3 and storage['type'] == 'Directory':
        options = ['--from', *location(storage, 'a'), '--key-file', life.key_file]
    with splitting(life, voters) as (victim, *others):
        life.log(f'  victim: {victim}')
        cut_off(life, voters[0])
        time.sleep(4)  # Its open connections deliver data until their windows are full.
        sides = [(others, write_marks(life, others, chance.choice(WRITES)))]
        run_on(life, victim, calling_gone(others) + options)
        if [victim] in serving_clusters(life):
            sides.append(([victim], write_marks(life, [victim], chance.choice(WRITES))))
        else:
            life.note(f'{victim} has started no cluster behind the broken network')
        time.sleep(chance.choice([0, 5]))
        unblock()
        life.troubles.discard('block')
        time.sleep(chance.choice([0, 10]))
        reunite(life, chance, sides)


def step_force_cluster(life: Life, chance: random.Random) -> None:
    """The owner starts a stopped member with --force-new-cluster, and may leave the flag in the file."""
    if not (voters := settled_voters(life, chance)):
        return
    with splitting(life, voters) as (victim, *others):
        life.log(f'  victim: {victim}')
        machine = life.imported.machine(victim)
        common_revision = life.imported.insist(Etcd.revision)
        machine.service_does('stop')
        sides = [(others, write_marks(life, others, chance.choice(WRITES)))]
        machine.set_variable('ETCD_FORCE_NEW_CLUSTER', 'true')
        machine.service_does('start')
        sides.append(([victim], write_marks(life, [victim], chance.choice(WRITES))))
        if chance.random() < 0.5:
            machine.set_variable('ETCD_FORCE_NEW_CLUSTER', 'false')
        time.sleep(chance.choice([0, 10]))
        forced_revision = life.imported.ask(victim, Etcd.revision) or 0
        if victim not in reunite(life, chance, sides):
            kept_revision = life.imported.ask(others[0], Etcd.revision) or 0
            accept_loss(life, common_revision, forced_revision, kept_revision)
        else:  # No repair has visited this machine, and etcd would force a cluster again after the next kill.
            machine.set_variable('ETCD_FORCE_NEW_CLUSTER', 'false')


def step_two_owners(life: Life, chance: random.Random) -> None:
    """Two owners begin at once on two survivors. Two of three would be a majority, so their etcd is stopped."""
    if not (voters := settled_voters(life, chance)):
        return
    with splitting(life, voters) as names:
        survivors, lost, are_stopped = names[:2], names[2:], len(names) == 3
        for member in voters[2:]:
            harm(life, member, 'off')
        for name in survivors if are_stopped else []:
            life.imported.machine(name).service_does('stop')
        before = chance.choice([(), NO_CONTROLLER])

        def own(name: str, delay: float) -> int:
            time.sleep(delay)
            gone = [other for other in names if other != name] if are_stopped else lost
            return run_on(life, name, calling_gone(gone), before)[0]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            codes = list(pool.map(own, survivors, [0, chance.choice([0, 0, 1, 3])]))
        clusters = serving_clusters(life)
        if len(clusters) > 1 and (codes == [0, 0] or not are_stopped):
            life.complain('split', f'{survivors} reach each other, but both start a cluster, and end with {codes}')
        sides = [(side, write_marks(life, side, chance.choice(WRITES))) for side in clusters]
        for name in lost:
            life.imported.machine(name).start()
        reunite(life, chance, sides or [(survivors, [])])
