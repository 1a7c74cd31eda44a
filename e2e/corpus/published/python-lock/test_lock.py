"""Two workers share a python3-etcd3 lock. They must never both be in the critical section."""
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlparse

import etcd3

ROUNDS = 3


class LockTest(unittest.TestCase):
    def test_one_worker_at_a_time(self):
        inside = []

        def work(name):
            inside.append(name)
            time.sleep(0.05)
            self.assertEqual(inside, [name], "in the critical section")
            inside.remove(name)

        def worker(name):
            address = urlparse(os.environ["ETCD_ENDPOINTS"].split(",")[0])
            etcd = etcd3.client(host=address.hostname, port=address.port)
            done = 0
            while done < ROUNDS:
                lock = etcd.lock("report", ttl=5)
                try:
                    # Poll, because waiting raises a TypeError: etcd3 0.12.0 is incompatible with
                    # Debian's tenacity 8.2.1.
                    if not lock.acquire(timeout=0):
                        time.sleep(0.03)
                        continue
                    work(name)
                    done += 1
                    lock.release()
                except etcd3.Etcd3Exception as error:
                    print(name, "tries again after", repr(error))
                    time.sleep(0.1)

        with ThreadPoolExecutor() as workers:
            list(workers.map(worker, ("ann", "bob")))


if __name__ == "__main__":
    unittest.main()
