"""The processes of Pods, which outlive the kubelet. A file has the ID of each."""
import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
# Outside the control group of the kubelet, a stop of its service does not reach them.
GROUP = Path('/sys/fs/cgroup/kubepods')


class Process:
    def __init__(self, name, log):
        self.note, self.log = Path(f'/run/{name}.pid'), log

    def runs(self):
        try:
            folder = Path('/proc', self.note.read_text() or '0')
            # A process holds its ports and locks until its last thread has ended.
            return ') Z ' not in (folder / 'stat').read_text() or len(os.listdir(folder / 'task')) > 1
        except OSError:
            return False

    def start(self, script):
        GROUP.mkdir(exist_ok=True)
        command = ['unshare', '--mount', 'sh', '-ec', f'echo $$ >{GROUP}/cgroup.procs\n{script}']
        with self.log.open('a') as log:
            child = subprocess.Popen(command, env={'PATH': PATH}, cwd='/', stdout=log, stderr=log,
                                     stdin=subprocess.DEVNULL, start_new_session=True)
        self.note.write_text(str(child.pid))
        return child

    def stop(self):
        for number, seconds in (signal.SIGTERM, 30), (signal.SIGKILL, 60):
            deadline = time.monotonic() + seconds
            if self.runs():
                with contextlib.suppress(ProcessLookupError, FileNotFoundError):
                    os.kill(int(self.note.read_text()), number)
            while self.runs() and time.monotonic() < deadline:
                time.sleep(0.1)
        self.note.unlink(missing_ok=True)
