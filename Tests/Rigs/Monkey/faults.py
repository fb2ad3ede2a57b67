"""The steps in which members, machines and controllers fail."""
import shutil
import signal
import time

from records import dig
from system import block, processes, send, unblock, within


def victim(life, chance):
    move = life.migration
    members = life.lab.members(chance.choice([move.source, move.destination]) if move else life.current)
    member = members[chance.randrange(60) % len(members)] if members else None
    life.log(f'  victim: {member and member["name"]}')
    return member


def step_kill(life, chance):
    if member := victim(life, chance):
        send(member['pid'], signal.SIGKILL)
        life.calm_since = time.time()


def step_stop(life, chance):
    if 'stop' not in life.troubles and (member := victim(life, chance)):
        send(member['pid'], signal.SIGSTOP)
        life.trouble('stop', chance.choice([3, 10, 25, 55]), lambda: send(member['pid'], signal.SIGCONT))


def step_stop_majority(life, chance):
    """An outage that lasts for several probes, and ends without a repair."""
    if life.migration or life.troubles or not (voters := life.voters()):
        return
    pids = [member['pid'] for member in chance.sample(voters, len(voters) // 2 + 1)]
    life.log(f'  victims: {pids}')
    for pid in pids:
        send(pid, signal.SIGSTOP)
    life.trouble('stop', chance.choice([30, 45]), lambda: [send(pid, signal.SIGCONT) for pid in pids])


def step_block(life, chance):
    if 'block' not in life.troubles and (member := victim(life, chance)):
        sides = chance.choice([['client'], ['peer'], ['client', 'peer']])
        life.log(f'  blocked: {sides}')
        block(member[f'listen-{side}-urls'].split(',')[0].rsplit(':', 1)[1] for side in sides)
        life.trouble('block', chance.choice([5, 15, 30, 55]), unblock)


def wipe(life, members):
    for member in members:
        life.log(f'  victim: {member["name"]}')
        send(member['pid'], signal.SIGSTOP)
    for member in members:
        shutil.rmtree(member['data-dir'], ignore_errors=True)
        send(member['pid'], signal.SIGKILL)
    life.calm_since = time.time()


def step_wipe(life, chance):
    """Only while three or more voters serve and are meant to stay, so that a majority keeps its data."""
    if life.field('spec.size', 0) >= 3 and len(voters := life.voters()) >= 3:
        wipe(life, [chance.choice(voters)])


def step_lose_majority(life, chance):
    """The user recovers the cluster; all that a surviving member had must remain."""
    if life.migration or life.troubles or not 3 <= len(voters := life.voters()) == life.field('spec.size'):
        return
    lab, name = life.lab, life.current
    chance.shuffle(voters)
    life.troubles.add('lost majority')
    wipe(life, voters[len(voters) // 2:])
    if not within(120, lambda: dig(lab.get('ec', name), 'status.phase') == 'QuorumLost'):
        life.complain('green', f'the phase is {life.field("status.phase")} without a majority')
    life.clients.forfeit(voters[0]['revision'], name)
    if not lab.insist('recover', name, '--yes', '--timeout', '140s'):
        life.complain('stuck', 'the cluster cannot be recovered')
    life.trouble('lost majority', 1)


def step_kill_controller(life, chance):
    if 'controller' not in life.troubles:
        controller = chance.choice(life.lab.controllers)
        controller.kill()
        life.trouble('controller', chance.choice([0, 0, 2, 12]), controller.start)


def step_power_cut(life, chance):
    step_kill_controller(life, chance)
    for pid in processes('/members/'):
        send(pid, signal.SIGKILL)


def step_lose_machine(life, chance):
    """An agent ends, alone or with its members."""
    if 'machine' not in life.troubles:
        name, agent = chance.choice(list(life.lab.agents.items()))
        pids = list(processes(f'{life.lab.root}/{name}/')) if chance.random() < 0.7 else []
        life.log(f'  victim: {name} with {pids}')
        agent.kill()
        for pid in pids:
            send(pid, signal.SIGKILL)
        life.trouble('machine', chance.choice([0, 5, 20, 55]), agent.start)


def step_kill_gateway(life, chance):
    if gateways := sorted(processes('\0gateway\0')):
        send(chance.choice(gateways), signal.SIGKILL)
