"""Two services share a lock from OpenStack's tooz. They must never both be in the critical section."""
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlparse

from tooz import ToozError, coordination

ROUNDS = 3


def start(coordinator):
    while True:
        try:
            return coordinator.start(start_heart=True)
        except ToozError:
            time.sleep(0.1)


def release(lock):
    """Retries for 3 s, because the heartbeat keeps renewing a lock that was not released."""
    for _ in range(30):
        try:
            if lock.release():
                return
        except ToozError:
            pass
        time.sleep(0.1)


class LockTest(unittest.TestCase):
    def test_one_service_at_a_time(self):
        inside = []

        def work(name):
            inside.append(name)
            time.sleep(0.05)
            self.assertEqual(inside, [name], "in the critical section")
            inside.remove(name)

        def service(name):
            address = urlparse(os.environ["ETCD_ENDPOINTS"].split(",")[0]).netloc
            # Avoid etcd3+http://, which raises a TypeError: tooz 3.1.0 is incompatible with
            # Debian's etcd3gw 2.0.0.
            url = f"etcd://{address}?lock_timeout=5"
            coordinator = coordination.get_coordinator(url, name.encode())
            start(coordinator)
            done = 0
            while done < ROUNDS:
                lock = coordinator.get_lock(b"report")
                try:
                    if not lock.acquire(blocking=10):
                        continue
                except ToozError as error:
                    print(name, "tries again after", repr(error))
                    time.sleep(0.1)
                    continue
                work(name)
                done += 1
                release(lock)
            coordinator.stop()

        with ThreadPoolExecutor() as services:
            list(services.map(service, ("ann", "bob")))


if __name__ == "__main__":
    unittest.main()
