import unittest

import gateway
from feed import Feed


class FeedTest(unittest.TestCase):
    def test_receives_news(self):
        feed = Feed()
        gateway.Client().put("news", "rain")
        self.assertTrue(feed.has_news.wait(timeout=3))
