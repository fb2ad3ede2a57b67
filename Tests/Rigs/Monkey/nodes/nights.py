"""The steps in which machines of an Imported cluster are broken, erased or cut off."""
import glob
import random
import shlex
import shutil

from life import Life
from nodes.loss import check_losses
from nodes.marks import write_marks
from nodes.owner import RECOVER, await_remedy, recover, run_on
from settling import check_writes, settle
from system import unblock, within

NO_CONTROLLER = ('env', '-u', 'LODESTONE_KUBECONFIG')


def settled_voters(life: Life, chance: random.Random) -> list[dict]:
    """In a random order, once other faults have ended; none if there are fewer than three."""
    for timer in life.timers:
        timer.join()
    voters = within(30, life.voters) if life.plan.size >= 3 and settle(life) else []
    if voters:
        write_marks(life, [member['name'] for member in voters], 3)
    return chance.sample(voters, len(voters))


def cut_off(life: Life, member: dict) -> None:
    life.troubles.add('block')
    ports = ','.join(member[f'listen-{side}-urls'].rsplit(':', 1)[1] for side in ('client', 'peer'))
    life.imported.machine(member['name']).cut_off(ports)


def harm(life: Life, member: dict, way: str) -> None:
    life.log(f'  victim: {member["name"]}, {way}')
    machine = life.imported.machine(member['name'])
    machine.kill()
    if way == 'erased':
        shutil.rmtree(member['data-dir'])
        machine.install()
    for path in glob.glob(f'{member["data-dir"]}/member/{way}'):
        with open(path, 'r+b') as file:
            file.write(b'damaged ' * 2048)


def bring_back(life: Life, chance: random.Random, member: dict, remedy: str, before: tuple[str, ...] = ()) -> bool:
    """Sometimes the first run of the command is killed."""
    if chance.random() < 0.4 and (command := RECOVER.search(remedy)):
        killer = ('timeout', '--foreground', '-s', 'KILL', f'{chance.uniform(0.2, 12):.1f}')
        run_on(life, member['name'], shlex.split(command[1]), before + killer)
    return recover(life, member['name'], remedy, before)


def check_untouched(life: Life, members: list[dict]) -> None:
    if settle(life):
        check_writes(life)
        check_losses(life)
        present = {(member['id'], member['pid']) for member in within(30, life.voters)}
        if touched := [member['name'] for member in members if (member['id'], member['pid']) not in present]:
            life.complain('touched', f'the sound members {touched} were restarted or replaced')


def lose_one(life: Life, chance: random.Random, way: str) -> None:
    if voters := settled_voters(life, chance):
        harm(life, voters[0], way)
        life.imported.machine(voters[0]['name']).start()
        # A new leader does not know what the member had, and sends it everything again.
        if remedy := await_remedy(life, lambda: way == 'erased' and len(life.voters()) == len(voters)):
            bring_back(life, chance, voters[0], remedy, chance.choice([(), NO_CONTROLLER]))
        else:
            life.note(f'etcd has filled {voters[0]["name"]} again by itself')
        check_untouched(life, voters[1:])


def step_break_node(life: Life, chance: random.Random) -> None:
    lose_one(life, chance, chance.choice(['snap/db', 'wal/*.wal']))


def step_erase_node(life: Life, chance: random.Random) -> None:
    lose_one(life, chance, 'erased')


def step_cut_off_node(life: Life, chance: random.Random) -> None:
    """The others serve, but are silent to this machine. Unless the owner calls them gone, nothing may change."""
    if voters := settled_voters(life, chance):
        cut_off(life, voters[0])
        code, said = run_on(life, voters[0]['name'], ['recover', 'a', '--here'])
        if code != 1 or '--gone' not in said:
            life.complain('touched', f'without an answer of its peers, the command ends with {code}: {said[-400:]}')
        life.trouble('block', 1, unblock)
        check_untouched(life, voters)


def step_lose_nodes(life: Life, chance: random.Random) -> None:
    """One machine survives, and all that it had must remain. The others return broken, erased or as they were."""
    if not (voters := settled_voters(life, chance)):
        return
    survivor, *lost = voters
    life.troubles.add('lost majority')
    for member in lost:
        harm(life, member, chance.choice(['snap/db', 'erased', 'off']))
    remedy = await_remedy(life)
    life.clients.forfeit(survivor['revision'], 'a')
    if bring_back(life, chance, survivor, remedy):
        for member in lost:
            life.imported.machine(member['name']).start()
            if not bring_back(life, chance, member, '`lodestone recover a --here`'):
                break
    life.trouble('lost majority', 1)
    check_untouched(life, [])
