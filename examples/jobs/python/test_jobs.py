import os
import unittest

import jobs


class JobsTest(unittest.TestCase):
    def test_each_letter_is_sent(self):
        # Corral injects no faults at this address, so the test's own requests use it.
        etcd = jobs.connect(os.environ.get("CORRAL_DIRECT_ENDPOINTS"))[0]
        for i, name in enumerate(["Ann", "Bob", "Cid"]):
            etcd.put("jobs/%d" % i, name)
        self.assertEqual(jobs.work(), ["to Ann", "to Bob", "to Cid"])


if __name__ == "__main__":
    unittest.main()
