"""Opens one watch stream and one keep-alive stream, and never opens them again. It prints what they deliver.

    streams.py ADDRESS

The watch 0 has all changes below load/, the watch 7 only its writes, in fragments, and the watch 1 the key quiet.

    created ID      event ID REVISION      compacted ID      lease SECONDS      ended STREAM CODE
"""
import sys
import threading
import time
from collections.abc import Iterator

import grpc
from client import message, parse, say


def watch(channel: grpc.Channel) -> None:
    def requests() -> Iterator[bytes]:
        keys = {1: b"load/", 2: b"load0"}
        for fields in (keys, keys | {5: b"\1", 6: 1, 7: 7, 8: 1}, {1: b"quiet"}):
            yield message({1: message(fields)})
        threading.Event().wait()

    for answer in map(parse, channel.stream_stream("/etcdserverpb.Watch/Watch")(requests(), wait_for_ready=True)):
        number = answer.get(2, [0])[0]
        if 11 not in answer:
            say("created" if 3 in answer else "compacted" if 5 in answer else "notice", number)
        for event in answer.get(11, []):
            say("event", number, parse(parse(event)[2][0])[3][0])


def renew(channel: grpc.Channel) -> None:
    def requests() -> Iterator[bytes]:
        while True:
            yield message({1: 7})
            time.sleep(0.1)

    send = channel.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive")
    for answer in map(parse, send(requests(), wait_for_ready=True)):
        say("lease", answer.get(3, [0])[0])


def run(step, channel: grpc.Channel) -> None:
    try:
        step(channel)
        say("ended", step.__name__, "OK")
    except grpc.RpcError as error:
        say("ended", step.__name__, error.code().name, error.details())


if __name__ == "__main__":
    shared = grpc.insecure_channel(sys.argv[1], [("grpc.enable_http_proxy", 0)])
    for each in (watch, renew):
        threading.Thread(target=run, args=(each, shared)).start()
