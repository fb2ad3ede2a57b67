"""A client of etcd that shares no code with Lodestone. It prints what it sees, and ClientHistory.swift judges that.

    client.py SETTINGS

SETTINGS is a JSON file with endpoints, ca, cert, key, user, password and writes, and maybe seconds, the deadline of
calls and streams, and pause, the milliseconds between writes. It is read again before each request, as a program reads
a mounted Secret. Each failed call is a line on the standard error. The lines of the output:

    write KEY REVISION   a write was acknowledged      event KEY REVISION   the watch delivered a change
    read REVISION        a linearizable read           from REVISION        the watch begins, or must after a compaction
    lease SECONDS        a renewal; 0 if it is gone    idle                 no write is under way, as the settings ask
"""
import io
import itertools
import json
import os
import select
import socket
import ssl
import sys
import threading
import time
from collections.abc import Callable, Iterator
from urllib.parse import unquote, urlsplit

import h2.connection
import h2.events
import h2.exceptions
import h2.settings

Fields = dict[int, list]
LIFETIME: int = 1800
WINDOW: int = 64 << 20
UNSENT: bytes = b"there is no connection available"
FAILURES: tuple = (OSError, h2.exceptions.H2Error)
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


class Unprocessed(OSError):
    """The server has said that it did not begin the call."""


class Session(h2.connection.H2Connection):
    """Lets calls continue after a GOAWAY without an error, as RFC 9113 asks in 6.8; h2 would end them."""

    # The last stream that the server processes, once it has announced its end.
    last_stream: int | None = None

    def _receive_goaway_frame(self, frame) -> tuple[list, list]:
        if frame.error_code:
            return super()._receive_goaway_frame(frame)
        self.last_stream = frame.last_stream_id
        return [], []


class Channel:
    """gRPC on one HTTP/2 connection, one call at a time. grpcio 1.51 can hang or crash when a member stops."""

    def __init__(self, url: str, wanted: dict, seconds: float) -> None:
        self.url, self.session = urlsplit(url), Session()
        self.socket = socket.create_connection((self.url.hostname, self.url.port), seconds)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if wanted["ca"]:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.set_alpn_protocols(["h2"])
            context.load_verify_locations(cadata=wanted["ca"])
            with open(os.memfd_create("pair"), "w") as pair:
                print(wanted["cert"], wanted["key"], sep="\n", file=pair, flush=True)
                context.load_cert_chain(f"/proc/self/fd/{pair.fileno()}")
            self.socket = context.wrap_socket(self.socket, server_hostname=self.url.hostname)
        self.session.initiate_connection()
        self.session.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: WINDOW})
        self.session.increment_flow_control_window(WINDOW)

    def is_retired(self) -> bool:
        """Whether the server has announced its end. Clients of gRPC notice that also between calls."""
        while self.session.last_stream is None and select.select([self.socket], [], [], 0)[0]:
            try:
                self.receive(0.05)
            except TimeoutError:
                break
        return self.session.last_stream is not None

    def send(self, method: str, body: bytes, metadata: list, seconds: float, is_stream: bool) -> Iterator[bytes]:
        """Yields the responses. A stream stays open, and ends without an error between two of them after `seconds`."""
        number, end, data = self.session.get_next_available_stream_id(), time.monotonic() + seconds, bytearray()
        self.session.send_headers(number, [
            (":method", "POST"), (":scheme", self.url.scheme), (":authority", self.url.netloc),
            (":path", f"/etcdserverpb.{method}"), ("content-type", "application/grpc"), ("te", "trailers"), *metadata,
        ])
        self.session.send_data(number, b"\0" + len(body).to_bytes(4, "big") + body, end_stream=not is_stream)
        has_answered = False
        while True:
            try:
                events = self.receive(seconds if data else end - time.monotonic())
            except TimeoutError:
                if data or not is_stream or not has_answered:
                    raise
                return self.session.reset_stream(number, 8)
            for event in events:
                if isinstance(event, h2.events.ConnectionTerminated):
                    raise OSError("the server is going away")
                if getattr(event, "stream_id", 0) != number:
                    continue
                if isinstance(event, h2.events.StreamReset):
                    raise OSError("the stream was reset")
                if isinstance(event, h2.events.DataReceived):
                    data += event.data
                    self.session.acknowledge_received_data(event.flow_controlled_length, number)
                while len(data) >= (size := 5 + int.from_bytes(data[1:5], "big")):
                    yield bytes(data[5:size])
                    del data[:size]
                    has_answered = True
                headers = dict(getattr(event, "headers", []))
                if headers.get(b"grpc-status") == b"0" and not is_stream:
                    return
                # clientv3 resumes a watch at another server without an error, when this one ends it as unavailable.
                if headers.get(b"grpc-status") == b"14" and is_stream and self.session.last_stream is not None:
                    return
                # With these words, a gateway that stops gives an unsent call back, and clientv3 repeats it.
                if headers.get(b"grpc-message") == UNSENT and self.session.last_stream is not None:
                    raise Unprocessed("the server is going away")
                if b"grpc-status" in headers:
                    raise OSError(unquote(headers.get(b"grpc-message", b"")) or "the stream has ended")
            if self.session.last_stream is not None and self.session.last_stream < number:
                raise Unprocessed("the server is going away")

    def receive(self, seconds: float) -> list:
        if seconds <= 0:
            raise TimeoutError("timed out")
        self.socket.settimeout(60)
        self.socket.sendall(self.session.data_to_send())
        self.socket.settimeout(seconds)
        if not (data := self.socket.recv(1 << 20)):
            raise OSError("the server has closed the connection")
        return self.session.receive_data(data)


class Connection:
    """A connection to one member. After an error it connects to the next member, with the settings of that time."""

    def __init__(self, turn: int = 0) -> None:
        self.turn, self.channel, self.metadata, self.endpoints = turn, None, [], []

    def open(self) -> None:
        wanted = settings()
        if self.channel and self.endpoints == wanted["endpoints"] and not self.channel.is_retired():
            return
        if self.channel:
            self.close()
        self.endpoints, self.metadata = wanted["endpoints"], [("hasleader", "true")]
        self.channel = Channel(self.endpoints[self.turn % len(self.endpoints)], wanted, wanted.get("seconds") or 5)
        if wanted["user"]:
            login = self.call("Auth/Authenticate", {1: wanted["user"].encode(), 2: wanted["password"].encode()})
            self.metadata.append(("token", login[2][0].decode()))

    def close(self) -> None:
        if self.channel:
            self.channel.socket.close()
        self.turn, self.channel = self.turn + 1, None

    def call(self, method: str, fields: dict) -> Fields:
        seconds = settings().get("seconds") or 5
        try:
            responses = list(self.channel.send(method, message(fields), self.metadata, seconds, is_stream=False))
        except Unprocessed:
            self.open()
            return self.call(method, fields)
        if not responses:
            raise OSError("no answer")
        return parse(responses[0])

    def stream(self, method: str, fields: dict) -> Iterator[Fields]:
        """Sends one request and yields the responses for some seconds, so that new settings are noticed."""
        seconds = settings().get("seconds") or 3
        return map(parse, self.channel.send(method, message(fields), self.metadata, seconds, is_stream=True))

    def repeat(self, step: Callable[["Connection"], None], pause: float) -> None:
        while True:
            try:
                self.open()
                step(self)
                time.sleep(pause)
            except Unprocessed:
                self.close()
            except FAILURES as error:
                sys.stderr.write(f"{step.__name__} {error}\n")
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
        except FAILURES as error:
            sys.stderr.write(f"read {error}\n")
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
        say("lease", connection.call("Lease/LeaseKeepAlive", {1: self.lease}).get(3, [0])[0])

    def run(self) -> None:
        for step, pause in (self.watch, 0), (self.write, settings().get("pause", 100) / 1000), (self.renew, 1):
            threading.Thread(target=Connection().repeat, args=(step, pause), daemon=True).start()
        time.sleep(LIFETIME)


if __name__ == "__main__":
    Client().run()
