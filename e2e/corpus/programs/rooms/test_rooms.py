import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import rooms


def book_first_free_hour(person, delay_seconds):
    """Books the first free hour from 9 o'clock on, and returns it."""
    calendar = rooms.Calendar()
    time.sleep(delay_seconds)
    hour = 9
    while not calendar.book("attic", hour, person):
        hour += 1
    return hour


class RoomsTest(unittest.TestCase):
    def test_one_meeting_at_a_time(self):
        with ThreadPoolExecutor() as pool:
            hours = pool.map(book_first_free_hour, ["ann", "bob"], [0, 0.3])
        self.assertEqual(sorted(hours), [9, 10])
