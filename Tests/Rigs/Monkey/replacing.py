"""The owner of an Imported cluster replaces a member, by the words of a remedy."""
import os
import re
import shlex
import subprocess

from etcd import PASSWORD
from life import Life
from system import within

INSTRUCTION = re.compile(r'`(?P<command>(?:lodestone|etcdctl) [^`]*)`'
                         r'|Stop etcd on a-(?P<stop>\d+), and rename its data directory'
                         r'|Start etcd on a-(?P<start>\d+) with --initial-cluster-state=existing')
# What etcd answers if an attempt that timed out has had its effect.
ALREADY_DONE = ('member not found', 'Peer URLs already exists')


def etcdctl(life: Life, words: list[str], remedy: str) -> bool:
    """Repeats a command until it succeeds, with only the variables that the remedy names."""
    folder = life.imported.folder
    known = {'ETCDCTL_CACERT': f'{folder}/ca.crt', 'ETCDCTL_CERT': f'{folder}/tls.crt',
             'ETCDCTL_KEY': f'{folder}/tls.key', 'ETCDCTL_USER': f'root:{PASSWORD}'}
    has_timed_out = False

    def attempt() -> bool:
        nonlocal has_timed_out
        done = subprocess.run([f'{os.environ["ETCD_DIR"]}/{life.plan.version}/etcdctl', *words], text=True,
                              env={name: value for name, value in known.items() if name in remedy},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
        life.log(f'  $ etcdctl {" ".join(words)} -> {done.returncode} {done.stdout[-200:]!r}')
        has_timed_out |= 'deadline exceeded' in done.stdout or 'timed out' in done.stdout
        return done.returncode == 0 or has_timed_out and any(text in done.stdout for text in ALREADY_DONE)
    return within(60, attempt, 3)


def follow_replacement(life: Life, remedy: str) -> None:
    cluster = life.imported
    for found in INSTRUCTION.finditer(remedy):
        if found['stop']:
            cluster.services[int(found['stop'])].kill()
            os.rename(cluster.directory(int(found['stop'])), f'{cluster.folder}/kept-{life.step}')
        elif found['start']:
            cluster.start(int(found['start']), list(cluster.services), 'existing')
        else:
            program, *words = shlex.split(found['command'])
            if not (etcdctl(life, words, remedy) if program == 'etcdctl' else life.lab.insist(*words)):
                return life.complain('stuck', f'{found[0]} of the remedy fails')
