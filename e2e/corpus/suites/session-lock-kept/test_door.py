import unittest

from door import Door


class DoorTest(unittest.TestCase):
    def test_visit(self):
        door = Door()
        door.enter("ann")
        door.leave()
