"""Gives a pod the loopback ports of the test's bucket and Hub, through sockets in a folder that both can see.

usage: relay.py pod|host FOLDER PORT...
"""

import asyncio
import os
import sys
from functools import partial


async def copy(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
        await writer.drain()
    writer.close()


async def relay(connect, reader, writer):
    far_reader, far_writer = await connect()
    await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer), return_exceptions=True)


async def main(side, folder, *ports):
    os.chdir(folder)
    os.umask(0)
    for port in ports:
        if side == "pod":
            await asyncio.start_server(partial(relay, partial(asyncio.open_unix_connection, port)), "127.0.0.1", port)
        else:
            await asyncio.start_unix_server(partial(relay, partial(asyncio.open_connection, "127.0.0.1", port)), port)
    await asyncio.Future()


asyncio.run(main(*sys.argv[1:]))
