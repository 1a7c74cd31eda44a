"""Waits for messages."""
import asyncio

import gateway


async def wait_for(key):
    while gateway.Client().get(key) is None:
        await asyncio.sleep(0.1)
