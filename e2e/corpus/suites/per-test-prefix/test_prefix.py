import unittest

import gateway

etcd = gateway.Client()


class PrefixTest(unittest.TestCase):
    def setUp(self):
        # Each test has its own key prefix, as with Go's clientv3/namespace.
        self.prefix = self._testMethodName
        etcd.create(f"{self.prefix}/schema", "1")

    def test_ant(self):
        etcd.put(f"{self.prefix}/hill", "1")

    def test_bee(self):
        etcd.put(f"{self.prefix}/hive", "1")

    def test_fox(self):
        etcd.put(f"{self.prefix}/den", "1")
