"""Follows the news, and reopens its watch after an error."""
import threading
import time

import gateway

etcd = gateway.Client()


class Feed:
    def __init__(self):
        self.has_news = threading.Event()
        self.revision, events = etcd.watch("news")
        threading.Thread(target=self.follow, args=[events], daemon=True).start()

    def follow(self, events):
        while True:
            try:
                if events is None:
                    _, events = etcd.watch("news")
                for revision, _ in events:
                    self.revision = revision
                    self.has_news.set()
            except OSError:
                events = None
                time.sleep(0.05)
