# Workers take jobs from etcd and send a letter for each. The worker that deletes a job sends its letter.
import os
import time
from urllib.parse import urlsplit

import etcd3
from etcd3.exceptions import ConnectionFailedError, ConnectionTimeoutError


def connect(urls=None):
    """Returns one client per member, because a client accepts only one address."""
    members = map(urlsplit, (urls or os.environ["ETCD_ENDPOINTS"]).split(","))
    return [etcd3.client(host=m.hostname, port=m.port, timeout=5) for m in members]


def retry(members, request):
    """Retries on the next member, with new clients: an existing one may back off for 20 s before it reconnects."""
    for attempt in range(200):
        try:
            return request(members[attempt % len(members)])
        except (ConnectionFailedError, ConnectionTimeoutError):
            for etcd in members:
                etcd.close()
            time.sleep(0.1)
            members[:] = connect()
    return request(members[0])


def take(members, key, worker):
    def delete_if_exists(etcd):
        exists = etcd.transactions.version(key) > 0
        return etcd.transaction([exists], [etcd.transactions.delete(key)], [])

    taken, _ = retry(members, delete_if_exists)
    return taken


def work(worker="w1"):
    """Returns the letters that were sent."""
    members = connect()
    letters = []
    for name, meta in retry(members, lambda etcd: list(etcd.get_prefix("jobs/"))):
        if take(members, meta.key.decode(), worker):
            letters.append("to " + name.decode())
    return letters
