import unittest

import visits


class VisitsTest(unittest.TestCase):
    def test_counts_visit(self):
        visits.record()
        self.assertEqual(visits.count(), 1)
