import os
import time
import unittest
from urllib.parse import urlsplit

import etcd3

import settings

url = urlsplit(os.environ["CORRAL_DIRECT_ENDPOINTS"].split(",")[0])
etcd = etcd3.client(host=url.hostname, port=url.port)


class SettingsTest(unittest.TestCase):
    def test_a_change_reaches_the_cache(self):
        etcd.put("settings/colour", "green")
        settings.follow()
        self.assertEqual(settings.settings, {b"settings/colour": b"green"})

        etcd.put("settings/colour", "blue")

        for _ in range(100):
            if settings.settings[b"settings/colour"] == b"blue":
                return
            time.sleep(0.1)
        self.fail("the colour is still green")
