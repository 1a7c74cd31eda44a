"""Two workers increment a key under python-etcd's lock recipe. Prints "acked KEY VALUE" for every
increment that was written, and "overlap" if both held the lock at once. The last increment waits for
the end of the standard input."""
import logging
import os
import sys
import threading
import time

import etcd

logging.disable(logging.CRITICAL)
hosts = tuple(
    (url.split("://")[1].split(":")[0], int(url.rsplit(":", 1)[1]))
    for url in os.environ["ENDPOINTS"].split(",")
)
acks = int(os.environ["ACKS"])
holders = []


class Client(etcd.Client):
    """Uses quorum reads. By default, the lock recipe reads from one member, which may have missed a
    release when its leader dies. The recipe then renews the released key, and both workers hold the lock."""

    def read(self, key, **options):
        if not options.get("wait"):
            options["quorum"] = True
        return super().read(key, **options)


def retry(operation):
    """Returns the result of `operation`, retrying it while the cluster is unavailable."""
    while True:
        try:
            return operation()
        except etcd.EtcdKeyNotFound:
            raise
        except (etcd.EtcdException, ValueError):
            time.sleep(0.1)


def read(client):
    try:
        return int(retry(lambda: client.read("/py/count")).value)
    except etcd.EtcdKeyNotFound:
        return 0


def count(name):
    client = Client(host=hosts, allow_reconnect=True, read_timeout=3)
    lock = etcd.Lock(client, "counter")
    while True:
        retry(lambda: lock.acquire(blocking=True, lock_ttl=30))
        holders.append(name)
        if len(holders) > 1:
            print("overlap", flush=True)
        number = read(client) + 1
        if number == acks:
            sys.stdin.read()
            # Read again, or the last write would hide increments that the failover lost.
            number = read(client) + 1
        if number <= acks:
            retry(lambda: client.write("/py/count", str(number)))
            print("acked /py/count", number, flush=True)
        holders.remove(name)
        retry(lock.release)
        if number > acks:
            return


threads = [threading.Thread(target=count, args=(name,)) for name in ("one", "two")]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
