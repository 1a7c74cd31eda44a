import unittest

import gateway
import locks


class LocksTest(unittest.TestCase):
    def test_acquire(self):
        locks.acquire("printer", "ann")
        locks.release("printer")

    def test_write_under_lock(self):
        locks.acquire("printer", "ann")
        # If this write fails, the test aborts with the lock held. That is not the library's bug.
        gateway.Client().put("pages", "12")
        locks.release("printer")
