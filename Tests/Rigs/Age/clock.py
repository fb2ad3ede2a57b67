"""The time of the controller, its commands and the bucket; see skip.c. etcd keeps the real time."""
import ctypes
import os
import time
from pathlib import Path

MINUTE, HOUR, DAY, WEEK = 60, 3600, 86400, 7 * 86400


class Clock:
    def __init__(self, library):
        Path('clock').write_bytes(bytes(4096))
        self.environment = {'LD_PRELOAD': library, 'SKIP_FILE': os.path.abspath('clock')}
        self.library = ctypes.CDLL(library)
        self.library.skip_open(b'clock')
        # etcd accepts only certificates that the controller has issued in the last real year, so the clock starts in
        # the past. Retention follows the calendar, so it always starts at the same time of the week.
        self.ahead = -50 * WEEK - time.time() % WEEK + 10 * MINUTE
        self.library.skip_move_calendar(ctypes.c_int64(int(self.ahead * 1e9)))

    def now(self):
        return time.time() + self.ahead

    def skip_to(self, moment):
        seconds = max(0, moment - self.now())
        self.ahead += seconds
        self.library.skip_by(ctypes.c_int64(int(seconds * 1e9)))

    def is_busy(self, pid):
        return self.library.skip_is_busy(pid)
