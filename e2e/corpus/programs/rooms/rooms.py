"""Books the meeting rooms of an office by the hour."""
import itertools
import os
import time
from urllib.parse import urlsplit

import etcd3
import grpc

urls = itertools.cycle(os.environ["ETCD_ENDPOINTS"].split(","))


def connect():
    url = urlsplit(next(urls))
    return etcd3.client(host=url.hostname, port=url.port, timeout=5)


class Calendar:
    def __init__(self):
        self.etcd = connect()

    def retry(self, request):
        """Runs a request, and retries on the next member after an error."""
        while True:
            try:
                return request(self.etcd)
            except (etcd3.exceptions.Etcd3Exception, grpc.RpcError):
                time.sleep(0.1)
                self.etcd = connect()

    def book(self, room, hour, person):
        """Tries to book the room, and returns whether the person now holds the booking."""
        key = "rooms/{}/{}".format(room, hour)
        booked = self.retry(lambda etcd: etcd.get(key)[0])
        if booked is not None:
            return booked.decode() == person
        self.retry(lambda etcd: etcd.put(key, person))
        return True
