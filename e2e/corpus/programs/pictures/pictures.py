"""Creates thumbnails for the pictures in a queue: python3 pictures.py WORKER"""
import itertools
import os
import sys
import time
from urllib.parse import urlsplit

import etcd3
import grpc

urls = itertools.cycle(os.environ["ETCD_ENDPOINTS"].split(","))


def connect():
    url = urlsplit(next(urls))
    return etcd3.client(host=url.hostname, port=url.port, timeout=5)


class Worker:
    def __init__(self, name):
        self.claimed_prefix = "working/{}/".format(name)
        self.etcd = connect()

    def retry(self, request):
        """Runs a request, and retries on the next member after an error."""
        while True:
            try:
                return request(self.etcd)
            except (etcd3.exceptions.Etcd3Exception, grpc.RpcError):
                time.sleep(0.1)
                self.etcd = connect()

    def list_names(self, prefix):
        entries = self.retry(lambda etcd: list(etcd.get_prefix(prefix)))
        return [meta.key.decode()[len(prefix):] for _, meta in entries]

    def move(self, name, source, target):
        def change(etcd):
            ops = etcd.transactions
            exists = ops.version(source + name) > 0
            etcd.transaction([exists], [ops.delete(source + name), ops.put(target + name, "")], [])

        self.retry(change)

    def work(self):
        for name in self.list_names("waiting/"):
            self.move(name, "waiting/", self.claimed_prefix)
            # Another worker may have claimed the picture first.
            if name in self.list_names(self.claimed_prefix):
                self.shrink(name)

    def shrink(self, name):
        self.move(name, self.claimed_prefix, "small/")


if __name__ == "__main__":
    Worker(sys.argv[1]).work()
