"""What all trials share."""
import os
import pathlib
import shutil
import threading
import time


def log(text):
    print(time.strftime('%H:%M:%S'), text)


def background(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def run(lab, trial):
    """Keeps the records and the logs, also after a failure."""
    del os.environ['PYTHONPATH']  # Patroni imports another module named etcd.
    try:
        trial()
    finally:
        for name, words in (('records.yaml', ['get', 'em', '-o', 'yaml']), ('report.txt', ['report'])):
            pathlib.Path(lab.out, name).write_text(lab.command(*words, quiet=True)[1])
        for path in pathlib.Path('/run/patroni').glob('*.log'):
            shutil.copy(path, lab.out)
    log(f'passed {os.path.basename(lab.out)}')
