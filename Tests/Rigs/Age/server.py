"""Serves a bucket, and keeps a bill for each access key. It checks no signature."""
import collections
import contextlib
import http
import re
import socket
import threading
import time
import urllib.parse

PORT = 9000
ENDPOINT = f'http://127.0.0.1:{PORT}'
KINDS = {'_controller/signals': 'signal', '_controller': 'controller', '.merged': 'merged', '.log': 'segment',
         '/log/': 'log', 'manifest.json': 'manifest', 'snapshot.db': 'backup', 'owner.json': 'owner'}

Request = collections.namedtuple('Request', 'method key query headers body')


def kind_of(key):
    return next((kind for mark, kind in KINDS.items() if mark in key), 'other')


class Bill:
    """Requests and bytes by (method, kind of object). Each page of a listing is a LIST."""

    def __init__(self):
        self.requests, self.bytes = collections.Counter(), collections.Counter()
        self.pages = collections.defaultdict(set)

    def add(self, request, size):
        query = request.query
        if request.key:
            item = request.method, kind_of(request.key)
        elif listed := query.keys() & {'list-type', 'versions', 'uploads'}:
            item = 'LIST', kind_of(query.get('prefix', '')) if 'list-type' in query else min(listed)
            self.pages[item, query.get('prefix')].add(query.get('continuation-token') or query.get('key-marker'))
        else:
            item = request.method, '?' + '&'.join(query)
        self.requests[item] += 1
        self.bytes[item] += len(request.body) + size

    def count(self, method=None):
        return sum(count for item, count in list(self.requests.items()) if method in (None, item[0]))

    def count_without_one_listing(self):
        return self.count() - max(map(len, self.pages.values()), default=0)

    def __str__(self):
        return '\n'.join(f'    {method:6} {kind:12} {count:7,} requests {self.bytes[method, kind]:13,} bytes'
                         for (method, kind), count in sorted(self.requests.items()))


class Server:
    def __init__(self, bucket):
        self.bucket, self.lock = bucket, threading.Lock()
        self.delay = 0  # Real seconds before each answer.
        self.bills = {}
        self.answered, self.stored_segments, self.active = 0, 0, set()
        listener = socket.create_server(('127.0.0.1', PORT))
        threading.Thread(target=self.accept, args=[listener], daemon=True).start()

    @contextlib.contextmanager
    def billing(self, user):
        self.bills[user] = Bill()
        yield self.bills[user]
        with self.lock:
            del self.bills[user]

    def accept(self, listener):
        while True:
            threading.Thread(target=self.serve, args=[listener.accept()[0]], daemon=True).start()

    def serve(self, connection):
        with contextlib.suppress(OSError), connection, connection.makefile('rb') as source:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while source.peek(1):
                self.active.add(connection)
                try:
                    connection.sendall(self.answer(self.receive(connection, source)))
                finally:
                    self.active.discard(connection)

    @staticmethod
    def receive(connection, source):
        (method, target, _), headers = source.readline().decode().split(), {}
        while line := source.readline().decode().strip():
            name, _, text = line.partition(':')
            headers[name.lower()] = text.strip()
        if 'expect' in headers:
            connection.sendall(b'HTTP/1.1 100 Continue\r\n\r\n')
        size = int(headers.get('content-length', 0))
        if len(body := source.read(size)) < size:
            raise ConnectionError('the body is incomplete')
        path, _, query = target.partition('?')
        key = urllib.parse.unquote(path)[1:].partition('/')[2]
        return Request(method, key, dict(urllib.parse.parse_qsl(query, keep_blank_values=True)), headers, body)

    def answer(self, request):
        if self.delay:
            time.sleep(self.delay)
        with self.lock:
            status, headers, body = self.bucket.answer(request)
            sent = b'' if request.method == 'HEAD' else body
            if bill := self.bills.get(re.search(r'Credential=(\w+)', request.headers['authorization'])[1]):
                bill.add(request, len(sent))
            self.answered += 1
            self.stored_segments += request.method == 'PUT' and kind_of(request.key) == 'segment'
        lines = [f'HTTP/1.1 {status} {http.HTTPStatus(status).phrase}', f'content-length: {len(body)}',
                 *(f'{name}: {text}' for name, text in headers.items()), '', '']
        return '\r\n'.join(lines).encode() + sent
