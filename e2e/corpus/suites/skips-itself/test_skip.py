import unittest

import gateway


class SkipTest(unittest.TestCase):
    def test_put(self):
        try:
            gateway.Client().put("note", "milk")
        except OSError:
            self.skipTest("etcd is not available")
