"""Pays an invoice under a lock."""
import sys

import gateway

etcd = gateway.Client()


def pay_invoice():
    """Returns the key of the lock, and the revision of the payment."""
    lease = etcd.grant(60)
    lock = f"lock/{lease:x}"
    etcd.create(lock, "me", lease)
    try:
        revision = etcd.put("invoice", "paid")
        return lock, revision
    finally:
        release(lease)


def release(lease):
    try:
        etcd.revoke(lease)
    except OSError as error:
        # Go's etcd client logs a similar warning.
        print(f"warning: the lease is gone: {error}", file=sys.stderr)
