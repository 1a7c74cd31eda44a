"""Test helpers that inject faults into etcd requests and members.

Copy this file next to your tests, and run them against a cluster: corral run -- pytest
"""

import json
import os
import time
import unittest
import urllib.error
import urllib.request


def fail_next(name, kind, count=1):
    """Injects a fault into the next request with this name. With count=3, into the third one.

    Request names and fault kinds are the same as in `corral try`. A "*" in a name matches any text.
    Use it as `with fail_next(...):`, which raises AssertionError if no such request was sent.
    """
    direct = os.environ.get("CORRAL_DIRECT_ENDPOINTS")
    if direct and direct != os.environ.get("ETCD_ENDPOINTS"):
        # Do nothing under `corral try`. It chooses the faults itself, and never injects any at the
        # direct endpoints.
        return _RequestFault({"hit": True})
    return _RequestFault(_ask("POST", "/fail-next", {"name": name, "kind": kind, "count": count}))


def kill(member):
    """Kills a member until `heal()` or the end of a `with` block. Pass "leader" for the current leader."""
    return _Fault({"kind": "kill", "node": member})


def pause(member):
    """Suspends all processes of a member. Its connections stay open."""
    return _Fault({"kind": "pause", "node": member})


def partition(member, *others):
    """Cuts the links between `member` and each of `others`. Pass "client" for your application."""
    links = [{"from": a, "to": b} for other in others for a, b in ((member, other), (other, member))]
    return _Fault({"kind": "cut", "links": links})


def heal():
    """Heals all faults."""
    _ask("POST", "/heal", {})


def wait_for_leader():
    """Waits until the cluster has a leader, and returns its name."""
    return _wait("a leader", lambda status: status["leader"])


def wait_for_healthy():
    """Waits until all members are healthy."""
    _wait("healthy members", lambda status: status["state"] == "healthy")


class _RequestFault:
    def __init__(self, state):
        self._state = state

    def wait(self, seconds=30):
        """Waits until the request was sent and the fault was injected."""
        if self._state["hit"]:
            return
        path = "/fail-next/%d" % self._state["id"]
        self._state = _ask("GET", "%s?waitMs=%d" % (path, seconds * 1000))
        name, kind, problem = (self._state[field] for field in ("name", "kind", "problem"))
        if problem:
            raise AssertionError("%s: %s was not possible: %s" % (name, kind, problem))
        if not self._state["hit"]:
            hint = "a * in the name matches any text"
            if self._state["unwatched"]:
                hint = "faults apply only to connections that your application opens after the first call to fail_next"
            raise AssertionError("no request '%s' was sent, so the fault was not injected: %s" % (name, hint))

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        try:
            # If the test itself raised an error, report that one, because it is more informative.
            if error is None:
                self.wait(1)
        finally:
            if not self._state["hit"]:
                # Cancel the pending fault, or it would hit the next test.
                _ask("DELETE", "/fail-next")


class _Fault:
    def __init__(self, spec):
        self._id = _ask("POST", "/faults", {"spec": spec})["id"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        _ask("POST", "/heal", {"id": self._id})


def _wait(description, check):
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        result = check(_ask("GET", "/status")["status"])
        if result:
            return result
        time.sleep(0.1)
    raise AssertionError("waited a minute for %s: run `corral status` for details" % description)


def _ask(method, path, payload=None):
    """Sends a request to the cluster's HTTP API, which is described in Corral's docs/reference/dashboard.md."""
    api = os.environ.get("CORRAL_API_URL")
    if not api:
        raise unittest.SkipTest("this test needs a cluster: corral run -- pytest")
    body = None if payload is None else json.dumps(payload).encode()
    headers = {} if payload is None else {"Content-Type": "application/json"}
    request = urllib.request.Request(api + path, body, headers, method=method)
    try:
        with urllib.request.urlopen(request) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        details = json.load(error)
        remedies = ", ".join(details["remedies"])
        raise RuntimeError("%s %s: %s %s" % (method, path, details["message"], remedies)) from None
