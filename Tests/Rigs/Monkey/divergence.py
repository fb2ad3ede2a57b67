"""The step in which a member loses or changes data."""
import contextlib
import random
import time
from collections.abc import Callable
from typing import Any

from accusations import check_accusations
from clients import missing
from damage import change_value, skip_entries
from etcd import Etcd
from guarded import PREFIX, guarded_writes
from life import Life
from monitor import metrics
from nodes.owner import follow_replacement
from restores import await_check, check_point, promises
from settling import check_writes, difference, settle
from system import block, unblock, within

NAMING_LIMIT, REPAIR_LIMIT, CLEARING_LIMIT = 120, 180, 150


class Divergence:
    def __init__(self, life: Life, victim: dict, sound: list[dict]) -> None:
        self.life, self.victim, self.sound = life, victim, sound

    def connect(self, member: dict) -> Etcd:
        return Etcd(member['url'], member['certificates'], self.life.user('root'), 3)

    def ask(self, member: dict, work: Callable[[Etcd], Any]) -> Any:
        """None if the member does not answer."""
        with contextlib.suppress(OSError), self.connect(member) as etcd:
            return work(etcd)

    def divert_clients(self) -> None:
        """Only the majority's answers are true, and a gateway may lead to the victim."""
        life = self.life
        life.detour = ([member['url'] for member in self.sound], self.victim['certificates'])
        if not within(60, lambda: life.clients.way[1] == life.detour, 0.2):
            raise RuntimeError('the client keeps its endpoints')
        time.sleep(4)  # Its last calls on the former way end.

    def lead(self, member: dict) -> bool:
        def attempt() -> bool:
            leader = self.ask(self.sound[0], Etcd.leader)
            for other in (self.victim, *self.sound):
                if other['id'] == leader != member['id']:
                    self.ask(other, lambda etcd: etcd.call('Maintenance/MoveLeader', (1, member['id'])))
            return leader == member['id']
        return within(15, attempt, 0.2)

    def attract_log(self) -> bool:
        """The log has left the victim at its restart, so the others refuse clients until it is back."""
        def is_watched() -> bool:
            return any(metrics(self.victim, self.victim['certificates'], 'etcd_debugging_mvcc_watcher_total'))
        block((member['url'].rsplit(':', 1)[1] for member in self.sound), 'reject with tcp reset')
        found = within(25, is_watched, 0.2)
        unblock()
        return found

    def seems_sound(self) -> bool:
        expected = self.life.clients.expected()
        return bool(self.ask(self.victim, lambda etcd: not missing(expected, etcd.keys('w/')[1])))

    def is_removed(self) -> bool:
        listed = {member['id'] for member in self.ask(self.sound[0], Etcd.members) or []}
        return bool(listed) and self.victim['id'] not in listed

    def repair(self) -> None:
        life, name, began = self.life, self.victim['name'], time.time()
        while not ((findings := check_accusations(life)) or life.complaints or self.is_removed()
                   or time.time() > began + NAMING_LIMIT):
            time.sleep(0.5)
        if life.complaints:
            return
        if findings:
            remedy = findings[0].get('remedy', '')
            life.log(f'  named after {time.time() - began:.0f} s: {findings[0]["message"]}; {remedy}')
            if life.imported:
                follow_replacement(life, name, remedy)
        elif within(15, self.is_removed):
            life.note(f'{name} was replaced before the monkey saw a finding')
        else:
            life.complain('unnamed', f'no critical finding names {name} within {NAMING_LIMIT} s')
        if not within(REPAIR_LIMIT, lambda: life.complaints or self.is_removed()):
            life.complain('stuck', f'{name} is named, but not replaced')

    def check_members(self) -> None:
        """The sound members have stayed, and all members have their data."""
        life = self.life
        check_writes(life)
        voters = within(30, life.voters)
        if not {member['id'] for member in self.sound} <= {member['id'] for member in voters}:
            life.complain('accused', f'a sound member is not among {[member["name"] for member in voters]}')

        def agree() -> bool:
            found = [self.ask(member, lambda etcd: etcd.keys(PREFIX)[1]) for member in voters]
            return all(keys and keys == found[0] for keys in found)
        if not within(20, agree):
            life.complain('lost', 'the members differ in the guarded writes')


def check_points_since(life: Life, revision: int) -> None:
    """Tries the promised revisions since the damage, before retention removes them."""
    await_check(life)
    for source, option, points in list(promises(life)):
        if option == '--at-revision' and (since := range(max(revision, points.start), points.stop)):
            for point in sorted({*since[::len(since) // 8 + 1], since[-1]}):
                check_point(life, source, option, point)


def is_steady(life: Life) -> bool:
    """A move that the controller has just decided shows only a moment later."""
    return not within(3, lambda: difference(life), 1.5)


def step_diverge(life: Life, chance: random.Random) -> None:
    """Only in a settled cluster of three or more voters, so that a majority can name the victim."""
    loses, role = chance.random() < 0.65, chance.choice(['leader', 'leader', 'log', 'log', 'follower'])
    backs_up, period = chance.random() < 0.5, chance.choice([3, 8, 20])
    if life.migration or life.field('spec.size', life.plan.size) < 3:
        return
    for timer in life.timers:
        timer.join()
    if not within(60, lambda: is_steady(life), 2) or len(voters := life.voters()) < 3:
        return
    chance.shuffle(voters)
    victim, write = voters[0], chance.choice(life.clients.expected())
    divergence = Divergence(life, victim, voters[1:])
    life.log(f'  victim: {victim["name"]} {"loses writes" if loses else f"changes {write.key}"}, role {role}')
    with guarded_writes(life, lambda: divergence.connect(voters[1]), period):
        divergence.divert_clients()
        divergence.lead(voters[1])
        life.damaged, life.calm_since = {victim['name']}, time.time()
        life.tolerated.add('RestoreGap')
        revision = life.clients.acknowledged[-1].revision
        if loses:
            skip_entries(victim, chance.randrange(5, 15))
        else:
            change_value(victim, write)
        within(60, lambda: divergence.ask(victim, Etcd.revision) or divergence.is_removed(), 0.2)
        if role == 'leader':
            life.log(f'  it leads: {divergence.lead(victim)}')
        elif role == 'log' and life.field('status.backup.log'):
            life.log(f'  the log follows it: {divergence.attract_log()}')
        if not within(5, lambda: not divergence.seems_sound()):
            life.damaged, life.detour = set(), None
            return life.note(f'the damage of {victim["name"]} has had no effect')
        if backs_up:
            life.lab.run('backup', life.current, '--wait=false')
        divergence.repair()
        if not settle(life):
            return
    divergence.check_members()
    if not within(CLEARING_LIMIT, lambda: not check_accusations(life)):
        life.complain('red', f'{victim["name"]} stays accused after its replacement')
    if not life.complaints:
        life.damaged, life.detour = set(), None
        life.judged['divergences'] += 1
        check_points_since(life, revision)
