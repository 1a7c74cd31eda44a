"""Lets requests to etcd fail in your tests, and breaks its members.

Copy this file beside your tests, and run them with a cluster: corral run -- pytest
"""

import json
import os
import time
import unittest
import urllib.error
import urllib.request


def fail_next(name, kind, count=1):
    """Lets the next request of this name fail; with a count of 3, the third one.

    Names and kinds of failures are those of `corral try`; a star in a name stands for any text.
    Use it as `with fail_next(...):`, which raises AssertionError when no such request came.
    """
    direct = os.environ.get("CORRAL_DIRECT_ENDPOINTS")
    if direct and direct != os.environ.get("ETCD_ENDPOINTS"):
        # `corral try` chooses itself what fails, and requests to these addresses never do.
        return _Failure({"hit": True})
    return _Failure(_ask("POST", "/fail-next", {"name": name, "kind": kind, "count": count}))


def kill(member):
    """Kills a member until `heal()`, or for a `with` block. "leader" is a name, too."""
    return _Fault({"kind": "kill", "node": member})


def pause(member):
    """Stops all processes of a member, which keeps its connections."""
    return _Fault({"kind": "pause", "node": member})


def partition(one, *others):
    """Cuts the links between one member and others. "client" stands for your program."""
    links = [{"from": a, "to": b} for other in others for a, b in ((one, other), (other, one))]
    return _Fault({"kind": "cut", "links": links})


def heal():
    """Undoes all faults."""
    _ask("POST", "/heal", {})


def wait_for_leader():
    """Gives the name of the member that leads."""
    return _wait("a leader", lambda status: status["leader"])


def wait_for_healthy():
    """Returns when all members work."""
    _wait("healthy members", lambda status: status["state"] == "healthy")


class _Failure:
    def __init__(self, answer):
        self._answer = answer

    def wait(self, seconds=30):
        """Returns when the request has come and failed."""
        if self._answer["hit"]:
            return
        path = "/fail-next/%d" % self._answer["id"]
        self._answer = _ask("GET", "%s?waitMs=%d" % (path, seconds * 1000))
        name, kind, problem = (self._answer[field] for field in ("name", "kind", "problem"))
        if problem:
            raise AssertionError("%s: %s was not possible: %s" % (name, kind, problem))
        if not self._answer["hit"]:
            hint = "a star in the name stands for any text"
            if self._answer["unwatched"]:
                hint = "your program has to connect after the first fail_next to be hit"
            raise AssertionError("no request '%s' was sent, so the fault was not injected: %s" % (name, hint))

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        try:
            # An error of the test itself says more.
            if error is None:
                self.wait(1)
        finally:
            if not self._answer["hit"]:
                # It would hit the next test.
                _ask("DELETE", "/fail-next")


class _Fault:
    def __init__(self, spec):
        self._id = _ask("POST", "/faults", {"spec": spec})["id"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        _ask("POST", "/heal", {"id": self._id})


def _wait(what, find):
    end = time.monotonic() + 60
    while time.monotonic() < end:
        found = find(_ask("GET", "/status")["status"])
        if found:
            return found
        time.sleep(0.1)
    raise AssertionError("waited a minute for %s: corral status tells more" % what)


def _ask(method, path, order=None):
    """Asks the HTTP API of the cluster: docs/dashboard.md of Corral describes it."""
    api = os.environ.get("CORRAL_API_URL")
    if not api:
        raise unittest.SkipTest("this test needs a cluster: corral run -- pytest")
    body = None if order is None else json.dumps(order).encode()
    headers = {} if order is None else {"Content-Type": "application/json"}
    request = urllib.request.Request(api + path, body, headers, method=method)
    try:
        with urllib.request.urlopen(request) as answer:
            return json.loads(answer.read() or "null")
    except urllib.error.HTTPError as error:
        refusal = json.load(error)
        remedies = ", ".join(refusal["remedies"])
        raise RuntimeError("%s %s: %s %s" % (method, path, refusal["message"], remedies)) from None
