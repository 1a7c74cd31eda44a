import threading
import unittest

import gateway


class ThreadTest(unittest.TestCase):
    def test_put(self):
        # If the write fails, this thread keeps the process alive forever.
        stop = threading.Event()
        threading.Thread(target=stop.wait).start()
        gateway.Client().put("note", "milk")
        stop.set()
