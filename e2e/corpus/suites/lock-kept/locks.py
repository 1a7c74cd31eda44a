"""Named locks that record their owner."""
import gateway

etcd = gateway.Client()


def acquire(name, owner):
    if not etcd.create(f"locks/{name}", owner):
        raise RuntimeError(f"{name} is busy")
    etcd.put(f"info/{name}", owner)


def release(name):
    etcd.delete(f"locks/{name}")
