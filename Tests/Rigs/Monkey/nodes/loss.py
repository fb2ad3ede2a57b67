"""The oracle `loss`: what `recover` says about a disk that it sets aside is true."""
import dataclasses
import glob
import re
import shlex

from clients import missing
from life import Life
from nodes.marks import Mark, read_marks

ROW = re.compile(r'^Loss +(.*(?:\n {9}.*)*)', re.M)
COUNT = re.compile(r'(\d+) writes?(?: after revision \d+)? that only this disk has')
UNKNOWN = re.compile(r'unknown: .*\bthis disk\b')
WAY_BACK = re.compile(r'`lodestone (restore keys [^`]*--from-file [^`]*)`')


@dataclasses.dataclass
class SetAside:
    member: str
    marks: list[Mark]
    statement: str
    lost: list[Mark] | None = None  # Known once the member serves again.


def kept_data(life: Life, name: str) -> set[str]:
    cluster = life.imported
    return set(glob.glob(f'{cluster.directory(cluster.number(name))}/member.before-*'))


def note_set_aside(life: Life, name: str, said: str) -> None:
    """A run can show several plans, of which the last one has set the data aside."""
    machine = life.imported.machine(name)
    life.set_aside.append(SetAside(name, machine.marks, ['', *ROW.findall(said)][-1]))
    machine.marks = []


def flaw(statement: str, lost: int) -> str:
    """Why a statement is wrong for a disk that alone has this number of acknowledged writes; empty if it is right."""
    if not statement or statement.startswith('no data is set aside'):
        return 'the plan does not say that it sets data aside'
    if count := COUNT.search(statement):
        return f'the plan counts only {count[1]}' if int(count[1]) < lost else ''
    return 'the plan does not count them' if lost and not UNKNOWN.search(statement) else ''


def judge_statements(life: Life, name: str, seconds: float) -> None:
    """Compares the former disks of a member with the cluster that it has joined or started, if it serves."""
    disks = [disk for disk in life.set_aside if disk.member == name and disk.lost is None]
    if not disks or (found := read_marks(life, name, seconds)) is None:
        return
    life.imported.machine(name).marks = [mark for mark in life.marks if not missing([mark], found)]
    for disk in disks:
        disk.lost = missing(disk.marks, found)
        life.judged['stated losses'] += 1
        life.log(f'  only the former disk of {name} has {len(disk.lost)} of its {len(disk.marks)} marked writes')
        if problem := flaw(disk.statement, len(disk.lost)):
            life.complain('loss', f'only the former disk of {name} has {len(disk.lost)} acknowledged writes, '
                                  f'but {problem}: {disk.statement!r}')


def absent(life: Life, name: str, marks: list[Mark]) -> list[Mark]:
    """A restored key has a new revision, so only the values count."""
    found = read_marks(life, name) or {}
    return [mark for mark in marks if found.get(mark.key, [None])[0] != mark.value]


def get_back(life: Life, disk: SetAside) -> None:
    """Runs the printed command. Another disk may have brought the same keys, so these are deleted first."""
    cluster, command = life.imported, WAY_BACK.search(disk.statement)
    if not command:
        if COUNT.search(disk.statement) and 'Its database cannot be read' not in disk.statement:
            return life.complain('loss', f'the plan for {disk.member} names no way back: {disk.statement!r}')
        life.marks = [mark for mark in life.marks if mark not in disk.lost]
        return life.note(f'{len(disk.lost)} writes stay on the former disk of {disk.member}: {disk.statement!r}')
    for mark in disk.lost:
        cluster.insist(lambda etcd: etcd.call('KV/DeleteRange', (1, mark.key.encode())))
    code, said = life.lab.command(*shlex.split(command[1]), '--yes', before=cluster.machine(disk.member).login())
    life.judged['ways back'] += 1
    if lacking := absent(life, disk.member, disk.lost):
        life.complain('loss', f'`{command[1]}` ends with {code}, and leaves {len(lacking)} keys out: {said[-400:]}')


def check_losses(life: Life) -> None:
    """In one settled cluster, the owner gets the writes of all former disks back. Then no marked write is missing."""
    names = life.imported.names()
    for name in names:
        judge_statements(life, name, 30)
    disks, life.set_aside = life.set_aside, []
    for disk in disks:
        if disk.lost:
            get_back(life, disk)
    for name in names:
        if lacking := absent(life, name, life.marks):
            life.complain('lost', f'{name} lacks {len(lacking)} marked writes, such as {lacking[0]}')
        life.imported.machine(name).marks = []
    life.marks = []
