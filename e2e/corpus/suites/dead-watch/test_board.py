import time
import unittest

import gateway
from board import Board


class BoardTest(unittest.TestCase):
    def test_stores_job(self):
        Board().post("sweep")
        time.sleep(1.5)
        self.assertEqual(gateway.Client().get("job"), "sweep")

    def test_shows_job(self):
        board = Board()
        board.post("sweep")
        time.sleep(1.5)
        self.assertEqual(board.jobs, ["sweep"])
