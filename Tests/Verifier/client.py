"""A client of etcd that shares no code with Lodestone. It prints what it sees, and ClientHistory.swift judges that.

    client.py SETTINGS

SETTINGS is a JSON file with endpoints, ca, cert, key, user, password and writes, and maybe seconds, the deadline of
calls and streams. It is read again before each request, as a program reads a mounted Secret. Each failed call is a line
on the standard error. The lines of the output:

    write KEY REVISION   a write was acknowledged      event KEY REVISION   the watch delivered a change
    read REVISION        a linearizable read           from REVISION        the watch begins, or must after a compaction
    lease SECONDS        a renewal; 0 if it is gone    idle                 no write is under way, as the settings ask
"""
import faulthandler
import io
import itertools
import json
import sys
import threading
import time
from collections.abc import Callable, Iterator

import grpc

Fields = dict[int, list]
LIFETIME: int = 1800
# Each call has a deadline of a few seconds, so a step that takes longer than this hangs in the gRPC library.
PATIENCE: int = 30
output = threading.Lock()


def say(*words: object) -> None:
    with output:
        print(*words, flush=True)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([0x80 | number & 0x7F]) + varint(number >> 7)


def message(fields: dict[int, int | bytes]) -> bytes:
    parts = []
    for tag, value in fields.items():
        is_number = isinstance(value, int)
        parts += [varint(8 * tag), varint(value)] if is_number else [varint(8 * tag + 2), varint(len(value)), value]
    return b"".join(parts)


def parse(data: bytes) -> Fields:
    source, fields = io.BufferedReader(io.BytesIO(data)), {}

    def number() -> int:
        byte = source.read(1)[0]
        return byte if byte < 0x80 else byte - 0x80 + 0x80 * number()

    while source.peek(1):
        tag, kind = divmod(number(), 8)
        fields.setdefault(tag, []).append(source.read(number()) if kind else number())
    return fields


def revision(response: Fields) -> int:
    return parse(response[1][0])[3][0]


def settings() -> dict:
    with open(sys.argv[1]) as file:
        return json.load(file)


class Connection:
    """A connection to one member. After an error it connects to the next member, with the settings of that time."""

    def __init__(self, turn: int = 0) -> None:
        self.turn, self.channel, self.metadata, self.endpoints = turn, None, [], []
        self.last_step, self.is_given_up = time.monotonic(), False

    def open(self) -> None:
        wanted = settings()
        if self.channel and self.endpoints == wanted["endpoints"]:
            return
        if self.channel:
            self.close()
        self.endpoints, self.metadata = wanted["endpoints"], [("hasleader", "true")]
        address = self.endpoints[self.turn % len(self.endpoints)].partition("://")[2]
        options = [
            ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1),
            ("grpc.max_receive_message_length", -1),
        ]
        if wanted["ca"]:
            files = [wanted[name].encode() for name in ("ca", "key", "cert")]
            self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options)
        else:
            self.channel = grpc.insecure_channel(address, options)
        if wanted["user"]:
            login = self.call("Auth/Authenticate", {1: wanted["user"].encode(), 2: wanted["password"].encode()})
            self.metadata.append(("token", login[2][0].decode()))

    def close(self) -> None:
        if self.channel:
            # This waits for the threads of the channel's calls.
            threading.Thread(target=self.channel.close, daemon=True).start()
        self.turn, self.channel = self.turn + 1, None

    def call(self, method: str, fields: dict) -> Fields:
        send = self.channel.unary_unary(f"/etcdserverpb.{method}")
        return parse(send(message(fields), timeout=settings().get("seconds") or 5, metadata=self.metadata))

    def stream(self, method: str, fields: dict) -> Iterator[Fields]:
        """Sends one request and yields the responses for some seconds, so that new settings are noticed."""
        ended = threading.Event()

        def requests() -> Iterator[bytes]:
            yield message(fields)
            ended.wait()

        send = self.channel.stream_stream(f"/etcdserverpb.{method}")
        responses = send(requests(), timeout=settings().get("seconds") or 3, metadata=self.metadata)
        try:
            yield from map(parse, responses)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.DEADLINE_EXCEEDED:
                raise
        finally:
            responses.cancel()
            ended.set()

    def repeat(self, step: Callable[["Connection"], None], pause: float) -> None:
        while not self.is_given_up:
            self.last_step = time.monotonic()
            try:
                self.open()
                step(self)
                time.sleep(pause)
            except grpc.RpcError as error:
                print(step.__name__, error.details(), file=sys.stderr, flush=True)
                self.close()
                time.sleep(0.5)


class Client:
    """The steps that the client repeats, and what it remembers between them."""

    def __init__(self) -> None:
        self.numbers, self.lease, self.watched = itertools.count(), 0, 0
        self.is_watching, self.reader = threading.Event(), Connection(turn=1)

    def write(self, connection: Connection) -> None:
        self.is_watching.wait()
        if settings()["writes"]:
            key = f"verifier/{next(self.numbers)}"
            say("write", key, revision(connection.call("KV/Put", {1: key.encode(), 2: b"x"})))
        else:
            say("idle")
        # Through another member than the write, if there is one.
        try:
            self.reader.open()
            say("read", revision(self.reader.call("KV/Range", {1: b"verifier/0"})))
        except grpc.RpcError as error:
            print("read", error.details(), file=sys.stderr, flush=True)
            self.reader.close()
            time.sleep(0.2)

    def watch(self, connection: Connection) -> None:
        if not self.watched:
            self.watched = revision(connection.call("KV/Range", {1: b"verifier/0"}))
            say("from", self.watched + 1)
            self.is_watching.set()
        for response in connection.stream("Watch/Watch", {1: message({1: b"\0", 2: b"\0", 3: self.watched + 1})}):
            if 5 in response:
                self.watched = response[5][0]
                say("from", self.watched + 1)
            if 4 in response:
                return connection.close()
            for event in response.get(11, []):
                pair = parse(parse(event)[2][0])
                self.watched = pair[3][0]
                say("event", pair[1][0].decode(), self.watched)

    def renew(self, connection: Connection) -> None:
        if not self.lease:
            self.lease = connection.call("Lease/LeaseGrant", {1: 60})[2][0]
        for response in connection.stream("Lease/LeaseKeepAlive", {1: self.lease}):
            return say("lease", response.get(3, [0])[0])
        print("renew", "no answer", file=sys.stderr, flush=True)
        connection.close()

    def run(self) -> None:
        """Repeats each step in a thread, and replaces a thread that hangs or has ended with an exception."""
        pauses, connections = {self.watch: 0, self.write: 0.1, self.renew: 1}, {}
        for _ in range(LIFETIME):
            for step, pause in pauses.items():
                if former := connections.get(step):
                    if time.monotonic() - former.last_step < PATIENCE:
                        continue
                    former.is_given_up = True
                    faulthandler.dump_traceback()
                connections[step] = Connection()
                threading.Thread(target=connections[step].repeat, args=(step, pause), daemon=True).start()
            time.sleep(1)


if __name__ == "__main__":
    Client().run()
