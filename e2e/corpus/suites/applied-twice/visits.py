"""Counts visits. Only one process writes the counter."""
import time

import gateway

etcd = gateway.Client()


def retry(action):
    while True:
        try:
            return action()
        except OSError:
            time.sleep(0.05)


def count():
    return int(retry(lambda: etcd.get("visits")) or 0)


def record():
    retry(lambda: etcd.put("visits", str(count() + 1)))
