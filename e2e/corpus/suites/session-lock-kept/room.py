"""A lock in the style of etcd's recipe: its key is named after a lease that a thread renews."""
import threading

import gateway

etcd = gateway.Client()


class Room:
    def enter(self, visitor):
        self.lease = etcd.grant(2)
        self.has_left = threading.Event()
        threading.Thread(target=self.renew, daemon=True).start()
        etcd.create(f"room/{self.lease:x}", "", self.lease)
        etcd.put("visitor", visitor)

    def leave(self):
        self.has_left.set()
        etcd.revoke(self.lease)

    def renew(self):
        while not self.has_left.wait(0.6):
            etcd.renew(self.lease)
