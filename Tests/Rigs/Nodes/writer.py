"""writer.py CERTIFICATES URL...: writes new keys at the first member that serves, until it is ended.

It prints the key, the revision and the time of each acknowledged write.
"""
import contextlib
import itertools
import sys
import time

from etcd import Etcd

for url in itertools.cycle(sys.argv[2:]):
    with contextlib.suppress(OSError), Etcd(url, sys.argv[1], timeout=5) as etcd:
        while True:
            key = f'/written/{time.time_ns()}'
            print(f'{key} {etcd.put(key, key)} {time.time():.0f}', flush=True)
            time.sleep(0.2)
    time.sleep(1)
