import time
import unittest

import gateway
import registry


class RegistryTest(unittest.TestCase):
    def test_stays_registered(self):
        registry.keep_registered("services/mail")
        time.sleep(1.5)
        self.assertEqual(gateway.Client("CORRAL_DIRECT_ENDPOINTS").get("services/mail"), "up")
