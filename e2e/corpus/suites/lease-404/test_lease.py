import unittest

import gateway


class LeaseTest(unittest.TestCase):
    def test_put(self):
        # If the lease expires, the test fails with "HTTP Error 404", which does not mention a lease.
        etcd = gateway.Client()
        etcd.put("services/mail", "up", etcd.grant(60))
