"""Keeps connections to the controllers open, because a handshake for each look costs a fifth of a life's CPU."""
import collections
import contextlib
import http.client
import select
import ssl
from collections.abc import Iterator


class Connections:
    def __init__(self, authority: str) -> None:
        self.authority = authority
        self.idle: dict[int, list[http.client.HTTPSConnection]] = collections.defaultdict(list)

    def take(self, port: int) -> http.client.HTTPSConnection:
        with contextlib.suppress(IndexError):
            while connection := self.idle[port].pop():
                # An idle socket is readable only if the controller has closed it.
                if connection.sock and not select.select([connection.sock], [], [], 0)[0]:
                    return connection
                connection.close()
        context = ssl.create_default_context(cafile=self.authority)
        return http.client.HTTPSConnection('127.0.0.1', port, context=context, timeout=10)

    @contextlib.contextmanager
    def to(self, port: int) -> Iterator[http.client.HTTPSConnection]:
        """Lends a connection; it is closed after an error."""
        connection = self.take(port)
        try:
            yield connection
        except BaseException:
            connection.close()
            raise
        self.idle[port].append(connection)
