"""Runs one story; `run` starts it."""
import json
import os
import sys
from pathlib import Path

import budget
import keeping
import measurements
import year
from lab import RECORDS, Failure, Lab

STORIES = {name.removeprefix('story_').replace('_', '-'): story
           for module in (budget, keeping, year, measurements)
           for name, story in vars(module).items() if name.startswith('story_')}


def keep_evidence(lab):
    lab.deadline = 30
    for name, words in ('report', ['report', 'prod']), ('events', ['events']):
        Path(f'{lab.out}/{name}.txt').write_text(lab.command(*words)[1])
    Path(f'{lab.out}/cluster.json').write_text(json.dumps(lab.try_to_read(f'{RECORDS}/etcdclusters/prod'), indent=2))
    Path(f'{lab.out}/objects.txt').write_text('\n'.join(lab.bucket.live_keys))
    for line in Path(lab.controller.log).read_text().splitlines()[-10:]:
        print(line[:300])


def main(name, *numbers):
    if os.getppid() != 1:
        sys.exit('error: a story needs namespaces of its own; use Tests/Rigs/Age/run')
    if name not in STORIES:
        sys.exit('the stories are:' + ''.join(f'\n  {each:18}{story.__doc__}' for each, story in STORIES.items()))
    lab = Lab()
    try:
        STORIES[name](lab, *map(int, numbers))
    except Failure as failure:
        lab.expect(False, str(failure))
    if lab.complaints:
        keep_evidence(lab)
        sys.exit('\n'.join(f'FAILED: {complaint}' for complaint in lab.complaints))
    print('the story is over')


if __name__ == '__main__':
    main(*sys.argv[1:])
