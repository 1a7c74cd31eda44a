"""A board that shows the jobs that are posted."""
import threading

import gateway

etcd = gateway.Client()


class Board:
    def __init__(self):
        self.jobs = []
        self.revision, events = etcd.watch("job")
        threading.Thread(target=self.follow, args=[events], daemon=True).start()

    def post(self, job):
        etcd.put("job", job)

    def follow(self, events):
        try:
            for revision, job in events:
                self.revision = revision
                self.jobs.append(job)
        except OSError:
            pass
