import os
import time
import unittest
from urllib.parse import urlsplit

import etcd3

import presence

url = urlsplit(os.environ["CORRAL_DIRECT_ENDPOINTS"].split(",")[0])
etcd = etcd3.client(host=url.hostname, port=url.port)


class PresenceTest(unittest.TestCase):
    def wait_for(self, user):
        for _ in range(100):
            if etcd.get("online/" + user)[1] is not None:
                return
            time.sleep(0.1)
        self.fail(user + " is offline")

    def test_a_user_stays_online(self):
        presence.come_online("ann")
        self.wait_for("ann")
        time.sleep(3)
        self.wait_for("ann")
