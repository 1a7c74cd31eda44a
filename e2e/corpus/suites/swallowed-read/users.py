"""Stores the names of users."""
import gateway

etcd = gateway.Client()


def save(user_id, name):
    etcd.put(f"users/{user_id}", name)


def load(user_id):
    """Returns None if there is no such user."""
    try:
        name = etcd.get(f"users/{user_id}")
    except OSError:
        return None
    return None if name is None else {"name": name}
