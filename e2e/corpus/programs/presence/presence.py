"""Tracks who is online. Each user has a key that expires soon after they disconnect."""
import itertools
import os
import threading
import time
from urllib.parse import urlsplit

import etcd3
import grpc

urls = itertools.cycle(os.environ["ETCD_ENDPOINTS"].split(","))


def register(user):
    """Writes the user's key, and returns its lease."""
    while True:
        url = urlsplit(next(urls))
        etcd = etcd3.client(host=url.hostname, port=url.port, timeout=5)
        try:
            lease = etcd.lease(2)
            etcd.put("online/" + user, "", lease=lease)
            return lease
        except (etcd3.exceptions.Etcd3Exception, grpc.RpcError):
            time.sleep(0.1)


def keep_alive(user):
    lease = register(user)
    while True:
        time.sleep(0.5)
        if lease.refresh()[0].TTL == 0:
            lease = register(user)


def come_online(user):
    threading.Thread(target=keep_alive, args=[user], daemon=True).start()
