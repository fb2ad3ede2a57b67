"""The owner of two clusters goes from machine to machine, and follows the printed steps until one is left."""
import random
import re
import shlex

from etcd import Etcd
from life import Life
from nodes.owner import run_on
from system import within

ROUNDS = 3
NAME = re.compile(r'a-\d+')
FIRST_COMMAND = 'recover a --here'
COMMAND = r'run `lodestone (recover [^`]*)`'
CHOICE = re.compile(rf'^for (.*), {COMMAND}$', re.M)
OTHER_CLUSTER = re.compile(rf'the serving cluster of (.*?) \(.*\nto continue without its data, {COMMAND}\n'
                           rf'if it is the right cluster, {COMMAND}')
ACCEPTANCE = re.compile(rf'that only (.*) has\nto accept it, {COMMAND}')
RESTARTS = re.compile(rf'stop etcd on (.*), and start it here and on (.*); then {COMMAND} on (a-\d+)')
STORED = re.compile(r'Store that cluster (\w+) no longer counts')
FURTHER = re.compile(rf'On each further node, one after the other, {COMMAND}')
ELSEWHERE = re.compile(rf'(a-\d+) runs in another cluster.*; {COMMAND} there')


def serving_clusters(life: Life) -> list[list[str]]:
    """The names of the members that serve, by their list of members. Two clusters can have the same ID."""
    found: dict[frozenset, list[str]] = {}
    for name in life.imported.names():
        if listed := life.imported.ask(name, lambda etcd: etcd.revision() and etcd.members(), 3):
            found.setdefault(frozenset(member['id'] for member in listed), []).append(name)
    return list(found.values())


class Reunion:
    def __init__(self, life: Life, wanted: list[str]) -> None:
        """If the owner is asked, the line of the wanted members counts."""
        self.life, self.wanted = life, set(wanted)
        self.advice: dict[str, str] = {}  # By member: the command that a run on another machine has printed.
        self.command, self.said = FIRST_COMMAND, ''
        self.abandoned: set[str] = set()  # The IDs of the clusters against which a choice is stored.

    def is_wanted(self, line: str, name: str) -> bool:
        return bool(self.wanted & ({name} if line == 'this disk' else set(NAME.findall(line))))

    def way_on(self, name: str) -> str:
        """The command in a refusal that keeps the wanted line; empty if the way on is on another machine."""
        if choices := CHOICE.findall(self.said):
            self.life.judged['choices'] += 1
            # If the other line is not the wanted one, the storage has what this machine had.
            stored = dict(choices).get('the storage', '') if name in self.wanted else ''
            return next((command for line, command in choices if self.is_wanted(line, name)), stored)
        if found := OTHER_CLUSTER.search(self.said):
            return found[3] if self.is_wanted(found[1], name) else found[2] if name in self.wanted else ''
        if (found := ACCEPTANCE.search(self.said)) and not self.is_wanted(found[1], name):
            return found[2]
        return ''

    def restart_majority(self, name: str) -> None:
        """A forced member ends its former peers, so it has to stop before they can serve again."""
        cluster = self.life.imported
        if name in self.wanted and (found := RESTARTS.search(self.said)):
            for forced in NAME.findall(found[1]):
                cluster.machine(forced).service_does('stop')
            for member in name, *NAME.findall(found[2]):
                cluster.machine(member).service_does('start')
            within(60, lambda: cluster.ask(name, Etcd.revision))
            self.advice[found[4]] = found[3]

    def check_stored_choice(self, name: str, code: int) -> None:
        row = re.search(r'^ +cluster +(\w+) +(\w+)$', self.said, re.M)
        if row and (known := self.abandoned.intersection(row.groups())):
            self.life.complain('split', f'{name} asks again, although the choice against {known} is stored')
        if code == 0 and 'ask again' not in self.said and 'asks again' not in self.said:
            self.abandoned.update(STORED.findall(self.said))

    def visit(self, name: str, reads_all: bool) -> None:
        """Only an owner who reads all of the output finds the command for the further nodes."""
        command, tried = self.advice.pop(name, self.command), []
        while command and command not in tried and not self.life.complaints:
            tried.append(command)
            code, said = run_on(self.life, name, shlex.split(command))
            self.said = said.replace('error: ', '')
            self.check_stored_choice(name, code)
            self.advice.update(ELSEWHERE.findall(self.said))
            if reads_all and (further := FURTHER.search(said)):
                self.command = further[1]
            self.restart_majority(name)
            command = self.way_on(name) if code else ''

    def is_done(self) -> bool:
        return serving_clusters(self.life) == [self.life.imported.names()]

    def run(self, chance: random.Random) -> None:
        names = self.life.imported.names()
        for name in chance.sample(names, len(names)) * ROUNDS:
            if self.life.complaints or self.is_done():
                return
            self.visit(name, chance.random() < 0.5)
        if not within(30, self.is_done):
            self.life.complain('split', f'after {ROUNDS} visits of each machine, {serving_clusters(self.life)} serve: '
                                        f'{self.said[-400:]}')
