"""The common front end (docs/frontend.md) on a single node, with a dict in place of Raft.

A real server would use generated protobuf code, and propose to its library in write().
"""
import argparse
import asyncio
import collections
import hashlib
import struct

ERROR, PROPOSE, STATUS, TRANSFER, VALUES, WRITES = range(6)
READ_LOCAL = 3
MAX_FRAME, MAX_VALUE, CHUNK = 4 << 20, 1 << 20, 1 << 16


def varint(n):
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out + bytes([n]))


def take_varint(b, at):
    n = 0
    for i in range(10):
        n |= (b[at + i] & 127) << 7 * i
        if b[at + i] < 128:
            return n, at + i + 1
    raise ValueError("varint too long")


def encode(*fields):
    """Encodes (number, value) pairs: an int as a varint, bytes with their length."""
    return b"".join(
        varint(n << 3) + varint(v) if isinstance(v, int) else varint(n << 3 | 2) + varint(len(v)) + v
        for n, v in fields)


def decode(b):
    """Yields (number, value) pairs."""
    at = 0
    while at < len(b):
        tag, at = take_varint(b, at)
        if tag & 7 == 0:
            value, at = take_varint(b, at)
        else:
            size, at = take_varint(b, at) if tag & 7 == 2 else ({1: 8, 5: 4}[tag & 7], at)
            value, at = b[at:at + size], at + size
            if at > len(b):
                raise ValueError("truncated field")
        yield tag >> 3, value


def unpack(value):
    """Yields the elements of a repeated varint field, packed or not."""
    if isinstance(value, int):
        yield value
        return
    at = 0
    while at < len(value):
        n, at = take_varint(value, at)
        yield n


class Store:
    def __init__(self):
        self.values, self.count, self.digest = {}, 0, hashlib.sha256()
        self.chunks, self.twice = collections.defaultdict(lambda: bytearray(CHUNK // 8)), set()

    def write(self, command):
        self.values[command[:8]] = command[8:]
        self.count += 1
        self.digest.update(varint(len(command)) + command)
        if len(command) >= 16:
            number = int.from_bytes(command[8:16], "little")
            bitmap, byte, bit = self.chunks[number // CHUNK], number % CHUNK // 8, 1 << number % 8
            if bitmap[byte] & bit:
                self.twice.add(number)
            bitmap[byte] |= bit

    def propose(self, request):
        """Yields one ProposeResponse per proposal."""
        for proposal in [dict(decode(p)) for n, p in request if n == 1]:
            ident, command, level = proposal.get(1, 0), proposal.get(2, b""), proposal.get(3, 0)
            if level == 0 and 8 <= len(command) <= 8 + MAX_VALUE:
                self.write(command)
                yield encode((1, ident))
            elif level == READ_LOCAL and len(command) == 8:
                yield encode((6, ident), (7, self.values.get(command, b"")))
            else:
                yield encode((2, ident), (5, b"bad command or read level"))

    def call(self, kind, request):
        if kind == STATUS:
            return kind, encode(
                (1, 1), (3, 1), (4, 1), (5, self.count), (6, self.count), (7, self.digest.hexdigest().encode()),
                (8, b"pystore 1"), (9, b"none"), (10, encode((1, b"frontend"), (2, b"common"))),
                (12, b"memory"), (18, READ_LOCAL))
        if kind == VALUES:
            out = bytearray(encode((2, self.count)))
            for key in (key for n, keys in request if n == 1 for key in unpack(keys)):
                field = encode((1, self.values.get(struct.pack("<Q", key), b"")))
                if len(out) + len(field) > MAX_FRAME:
                    break
                out += field
            return kind, out
        if kind == WRITES:
            first, last = dict(request).get(1, 0), dict(request).get(2, 0)
            page, more = bytearray(), 0
            for i in sorted(i for i in self.chunks if first // CHUNK <= i <= last // CHUNK):
                if len(page) > MAX_FRAME // 2:
                    more = i * CHUNK
                    break
                page += varint(i) + (b"\1" if self.chunks[i].count(255) == CHUNK // 8 else b"\0" + self.chunks[i])
            return kind, encode((1, page), (2, more), (3, sum(first <= n <= last for n in self.twice)))
        return ERROR, encode((1, b"unsupported call"), (2, 1))

    async def serve(self, reader, writer):
        async def send(kind, message):
            writer.write(struct.pack(">BI", kind, len(message)) + message)
            await writer.drain()

        try:
            opened = False
            while True:
                kind, size = struct.unpack(">BI", await reader.readexactly(5))
                if size > MAX_FRAME:
                    break
                request = list(decode(await reader.readexactly(size)))
                if kind != PROPOSE:
                    await send(*self.call(kind, request))
                    continue
                if not opened:
                    opened = True
                    await send(PROPOSE, encode((4, encode((1, 1), (2, 1), (3, 1)))))
                for response in self.propose(request):
                    await send(PROPOSE, response)
        except (EOFError, ConnectionError, ValueError, LookupError, TypeError):
            pass  # the client has gone, or sent a malformed message
        finally:
            writer.close()


async def main():
    flags = argparse.ArgumentParser()
    for name in "id", "addr", "port", "peers", "frontend", "election-timeout":
        flags.add_argument("--" + name)
    flags.add_argument("--durable", choices=["memory"])
    args = flags.parse_args()
    if "," in args.peers:
        flags.error("pystore does not replicate: use CLUSTER=1")
    server = await asyncio.start_server(Store().serve, args.addr, args.port, backlog=1024)
    await server.serve_forever()


asyncio.run(main())
