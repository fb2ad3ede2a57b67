"""The oracle `advice`: the controller accepts the command of a remedy in the state that has the finding."""
import re
import shlex
import time

from life import Life
from records import dig

# The commands that change a cluster, and that admission can try.
TRIED: set[str] = {'alarm', 'annotate', 'backup', 'compact', 'defrag', 'patch', 'remove-member', 'restart', 'upgrade'}
# The state can change between the report and the try, so only a refusal that lasts this many seconds counts.
PATIENCE: int = 45


def first_commands(life: Life) -> set[tuple[str, ...]]:
    """Of each remedy, the first command; a later one may need its effect."""
    findings = dig(life.lab.report(life.current), 'findings', [])
    lines = (re.search('`(.*?)`', finding.get('remedy', '')) for finding in findings)
    firsts = (shlex.split(line[1]) for line in lines if line)
    return {tuple(words[1:]) for words in firsts if words[:1] == ['lodestone'] and words[1] in TRIED}


def check_advice(life: Life, refused_since: dict[tuple[str, ...], float]) -> None:
    former = dict(refused_since)
    refused_since.clear()
    if 'controller' in life.troubles:
        return
    for words in first_commands(life):
        code, said = life.lab.command(*words, '--dry-run', limit=20, quiet=True)
        life.judged['remedies'] += 1
        # Another request waits for a running operation, and that passes.
        if code != 1 or 'another request waits' in said:
            continue
        refused_since[words] = former.get(words, time.time())
        if time.time() - refused_since[words] > PATIENCE:
            life.complain('advice', f'`lodestone {" ".join(words)}` of a remedy is refused: {said[-400:]}')
