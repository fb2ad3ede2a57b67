"""The owner of an Imported cluster runs on its machines what Lodestone prints."""
import re
import shlex
import time
from collections.abc import Callable

from life import Life
from nodes.loss import judge_statements, kept_data, note_set_aside
from records import dig
from system import within

RECOVER = re.compile(r'[`"]lodestone (recover\b[^`"]*)[`"]')


def run_on(life: Life, name: str, words: list[str], before: tuple[str, ...] = ()) -> tuple[int, str]:
    """Runs `recover` with a yes, and judges the loss that it states."""
    cluster, kept = life.imported, kept_data(life, name)
    if '--user' not in words:
        words = [*words, *cluster.login]
    words = [f'{cluster.folder}/password' if pair == ('--password-file', 'FILE') else pair[1]
             for pair in zip(['', *words], words)]
    code, said = life.lab.command(*words, *{'--yes'} - set(words), limit=400, quiet=True,
                                  before=[*cluster.machine(name).login(), *before])
    life.log(f'  {name}$ {" ".join([*before, "lodestone", *words])} -> {code}\n{said}')
    if kept_data(life, name) - kept:
        note_set_aside(life, name, said)
    judge_statements(life, name, 30 if code == 0 else 0)
    return code, said


def unknown_member(life: Life, name: str, said: str) -> str:
    """The URL of another member, if all that an erased machine knows from its flags have been replaced."""
    others = [member for member in life.lab.members('a') if member['name'] != name]
    is_unknown = others and not any(member['initial-advertise-peer-urls'] in said for member in others)
    return others[0]['url'] if is_unknown and 'Storage  not asked' in said else ''


def recover(life: Life, name: str, text: str, before: tuple[str, ...] = ()) -> bool:
    """Runs the command in a text, and after a refusal the one that this names. No command gets a second try."""
    tried = []
    while len(tried) < 3 and (commands := [found for found in RECOVER.findall(text) if found not in tried]):
        tried.append(commands[0])
        code, text = run_on(life, name, shlex.split(commands[0]), before)
        if code == 1 and 'or a serving member with --join URL' in text and (url := unknown_member(life, name, text)):
            code, text = run_on(life, name, [*shlex.split(commands[0]), '--join', url], before)
        if code == 0:
            life.judged['recoveries'] += 1
            return True
    life.complain('stuck', f'{name} is not recovered after {tried}: {text[-400:]}')
    return False


def await_remedy(life: Life, is_healed: Callable[[], bool] = lambda: False) -> str:
    """The first remedy of the report that names the command; empty if there is none and none is needed."""
    def found() -> str:
        remedies = (finding.get('remedy', '') for finding in dig(life.lab.report('a'), 'findings', []))
        return next(filter(RECOVER.search, remedies), '')
    began = time.time()
    if not (remedy := within(30, found, 2)) and is_healed():
        return ''
    remedy = remedy or within(120, found, 2) or 'no remedy of the report names `recover`'
    life.log(f'  after {time.time() - began:.0f} s: {remedy}')
    return remedy


def follow_replacement(life: Life, name: str, remedy: str) -> None:
    """Replaces a member that has wrong data."""
    for command in re.findall(r'`lodestone (backup [^`]*)`', remedy):
        if not life.lab.insist(*shlex.split(command)):
            return life.complain('stuck', f'`{command}` of the remedy fails')
    recover(life, name, remedy)
