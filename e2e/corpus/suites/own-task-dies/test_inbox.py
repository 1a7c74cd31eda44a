import asyncio
import unittest

import gateway
import inbox


async def send():
    for key in "first", "last":
        gateway.Client().put(key, "hello")


class InboxTest(unittest.IsolatedAsyncioTestCase):
    async def test_wait(self):
        # On a busy host, asyncio's warning about a slow task would print the task's error.
        asyncio.get_running_loop().slow_callback_duration = float("inf")
        # If a write fails, the task keeps the error to itself, and the test waits forever.
        sender = asyncio.create_task(send())
        await inbox.wait_for("last")
        await sender
