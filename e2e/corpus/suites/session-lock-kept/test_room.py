import unittest

from room import Room


class RoomTest(unittest.TestCase):
    def test_visit(self):
        room = Room()
        room.enter("ann")
        room.leave()
