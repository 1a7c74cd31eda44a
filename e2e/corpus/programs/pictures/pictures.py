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
        self.own = "working/{}/".format(name)
        self.etcd = connect()

    def ask(self, request):
        """Runs a request, and retries on the next member after an error."""
        while True:
            try:
                return request(self.etcd)
            except (etcd3.exceptions.Etcd3Exception, grpc.RpcError):
                time.sleep(0.1)
                self.etcd = connect()

    def names(self, folder):
        found = self.ask(lambda etcd: list(etcd.get_prefix(folder)))
        return [meta.key.decode()[len(folder):] for _, meta in found]

    def move(self, name, source, target):
        def change(etcd):
            do = etcd.transactions
            is_there = do.version(source + name) > 0
            etcd.transaction([is_there], [do.delete(source + name), do.put(target + name, "")], [])

        self.ask(change)

    def work(self):
        for name in self.names("waiting/"):
            self.move(name, "waiting/", self.own)
            # Another worker may have claimed the picture first.
            if name in self.names(self.own):
                self.shrink(name)

    def shrink(self, name):
        self.move(name, self.own, "small/")


if __name__ == "__main__":
    Worker(sys.argv[1]).work()
