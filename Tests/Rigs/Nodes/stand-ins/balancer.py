"""balancer.py FILE: stands for the load balancer of the API servers, at 10.0.0.1:6443.

It passes each connection to the first machine that accepts it. The file has the addresses of the machines.
"""
import contextlib
import socket
import socketserver
import sys
import threading
from pathlib import Path


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        for address in Path(sys.argv[1]).read_text().split():
            with contextlib.suppress(OSError), socket.create_connection((address, 6443), timeout=1) as server:
                server.settimeout(None)
                for end in server, self.request:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=copy, args=[self.request, server]).start()
                return copy(server, self.request)


socketserver.ThreadingTCPServer(('10.0.0.1', 6443), Connection).serve_forever()
