import os
import subprocess
import sys
import unittest
from urllib.parse import urlsplit

import etcd3

url = urlsplit(os.environ["CORRAL_DIRECT_ENDPOINTS"].split(",")[0])
etcd = etcd3.client(host=url.hostname, port=url.port)


def run(worker):
    """Restarts the worker until it exits with 0."""
    while subprocess.call([sys.executable, "pictures.py", worker]) != 0:
        pass


class PicturesTest(unittest.TestCase):
    def test_all_pictures_are_shrunk(self):
        etcd.put("waiting/cat.png", "")
        etcd.put("waiting/dog.png", "")

        run("w1")

        small = [meta.key for _, meta in etcd.get_prefix("small/")]
        self.assertEqual(small, [b"small/cat.png", b"small/dog.png"])
