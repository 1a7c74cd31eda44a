import unittest

import users


class UsersTest(unittest.TestCase):
    def test_name(self):
        users.save("a", "Ann")
        self.assertEqual(users.load("a")["name"], "Ann")

    def test_other_name(self):
        users.save("a", "Bob")
        self.assertEqual(users.load("a")["name"], "Bob")

    def test_record(self):
        users.save("a", "Cid")
        self.assertEqual(users.load("a"), {"name": "Cid"})
