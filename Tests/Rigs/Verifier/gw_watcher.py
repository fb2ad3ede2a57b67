"""Writes and watches with etcd3gw, and requires every event once.

    gw_watcher.py STAGE-FILE URL PASSWORD
"""
import concurrent.futures
import sys
import urllib.parse

import etcd3gw

import stages

url, password = urllib.parse.urlparse(sys.argv[2]), sys.argv[3]
seen: list = []
written: list = []


def connect() -> etcd3gw.Etcd3Client:
    """etcd3gw has no login of its own; its users set the header."""
    client = etcd3gw.Etcd3Client(url.hostname, url.port, timeout=120, api_path="/v3/")
    client.session.trust_env = False
    if password:
        answer = client.post(client.get_url("/auth/authenticate"), json={"name": "root", "password": password})
        client.session.headers["Authorization"] = answer["token"]
    return client


def watch() -> None:
    global watcher
    client = connect()
    watcher = etcd3gw.watch.Watcher(client, "gw/", lambda event: seen.append(event["kv"]["key"]), range_end="gw0")


def burst() -> None:
    """Small events that the gateway gets together, and one that is larger than its buffers."""
    client, keys = connect(), [b"gw/%d" % (len(written) + index) for index in range(40)]
    with concurrent.futures.ThreadPoolExecutor(8) as writers:
        list(writers.map(lambda key: client.put(key, "v" * (300_000 if key == keys[20] else 9)), keys))
    written.extend(keys)
    stages.eventually("all events arrive", lambda: len(seen) >= len(written))
    assert sorted(seen) == sorted(written), seen


def has_ended() -> bool:
    return watcher._response.raw.closed


def start() -> None:
    watch()
    burst()


def cutover() -> None:
    if password:
        stages.eventually("the answer of the watch with the former token ends", has_ended)
        watch()
    burst()


def failover() -> None:
    stages.eventually("the answer of the watch of the former history ends", has_ended)
    start()


watcher = None
try:
    stages.run(start=start, cutover=cutover, standby=burst, failover=failover)
finally:
    if watcher and not has_ended():
        watcher.stop()
