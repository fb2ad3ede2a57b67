"""Seeded keys and values of mixed shapes, and a quick way to write them."""
import collections
import pathlib
import random
from collections.abc import Iterable, Iterator

import grpc

from etcd import encode

MOST_PUTS, MOST_BYTES, IN_FLIGHT = 128, 500_000, 4


def mixed(seed: int, prefix: str, count: int, largest: int = 100_000) -> Iterator[tuple[bytes, bytes]]:
    """Keys in folders of very different sizes, some long or binary; values of about 1 KiB, half of which compress."""
    chance = random.Random(f"{seed} {prefix}")
    text = " ".join(chance.choices([chance.randbytes(chance.randint(2, 6)).hex() for _ in range(300)], k=40_000))
    for number in range(count):
        folders = "".join(f"f{int(chance.paretovariate(0.6))}/" for _ in range(chance.randint(0, 4)))
        name = chance.randbytes(chance.choice([2, 4, 8, 8, 16, 16, 60]))
        key = f"{prefix}{folders}".encode() + (name if chance.random() < 0.05 else name.hex().encode())
        size, start = min(largest, int(chance.lognormvariate(6.2, 1.2))), chance.randrange(100_000)
        yield key + b"-%x" % number, chance.randbytes(size) if number % 2 else text[start:start + size].encode()


def fill(url: str, pairs: Iterable[tuple[bytes, bytes]], certificates: str | None = None) -> None:
    """Writes the keys in transactions, several at a time."""
    address = url.split("://")[1]
    if certificates:
        files = (pathlib.Path(certificates, name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt"))
        channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(*files))
    else:
        channel = grpc.insecure_channel(address)
    with channel:
        call, waiting = channel.unary_unary("/etcdserverpb.KV/Txn"), collections.deque()
        for request in transactions(pairs):
            waiting.append(call.future(request))
            if len(waiting) >= IN_FLIGHT:
                waiting.popleft().result()
        for answer in waiting:
            answer.result()


def transactions(pairs: Iterable[tuple[bytes, bytes]]) -> Iterator[bytes]:
    puts, size = [], 0
    for key, value in pairs:
        puts.append((2, encode((2, encode((1, key), (2, value))))))
        size += len(key) + len(value)
        if len(puts) == MOST_PUTS or size > MOST_BYTES:
            yield encode(*puts)
            puts, size = [], 0
    if puts:
        yield encode(*puts)
