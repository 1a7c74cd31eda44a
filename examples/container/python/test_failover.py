"""Starts an etcd cluster in a single container, and kills its leader."""

import json
import subprocess
import time
import unittest
import urllib.request

import etcd3

PORTS = [2379, 22379, 32379]
FAULTS_URL = "http://localhost:8080/secret/api/v1/faults"


def docker(*args):
    return subprocess.check_output(["docker", *args], text=True).strip()


class FailoverTest(unittest.TestCase):
    def setUp(self):
        ports = [f"-p=127.0.0.1:{port}:{port}" for port in [*PORTS, 8080]]
        container = docker(
            "run", "--rm", "--detach", "--env=CORRAL_TOKEN=secret", *ports, "corral/cluster"
        )
        self.addCleanup(docker, "stop", container)
        while docker("inspect", "--format={{.State.Health.Status}}", container) != "healthy":
            time.sleep(0.2)

    def test_writes_succeed_after_leader_is_killed(self):
        body = json.dumps({"spec": {"kind": "kill", "node": "leader"}}).encode()
        headers = {"Content-Type": "application/json"}
        urllib.request.urlopen(urllib.request.Request(FAULTS_URL, body, headers)).close()

        self.assertEqual(self.put("greeting", "hello"), b"hello")

    def put(self, key, value):
        """Tries the members in turn, because this client takes only one address and one member is down."""
        for port in PORTS * 10:
            try:
                with etcd3.client(port=port, timeout=5) as etcd:
                    etcd.put(key, value)
                    return etcd.get(key)[0]
            except etcd3.exceptions.Etcd3Exception:
                time.sleep(0.2)
        return None


if __name__ == "__main__":
    unittest.main()
