import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import rooms


def meet(person, asks_after):
    """Books the first free hour from 9 o'clock on, and returns it."""
    calendar = rooms.Calendar()
    time.sleep(asks_after)
    hour = 9
    while not calendar.book("attic", hour, person):
        hour += 1
    return hour


class RoomsTest(unittest.TestCase):
    def test_one_meeting_at_a_time(self):
        with ThreadPoolExecutor() as pool:
            hours = pool.map(meet, ["ann", "bob"], [0, 0.3])
        self.assertEqual(sorted(hours), [9, 10])
