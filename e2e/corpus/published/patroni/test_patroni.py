"""Runs a two-node Patroni cluster. Exactly one node must be the primary, and no order may be lost."""
import json
import os
import pwd
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.request

import psycopg2

# Set PATRONI_API=etcd to use the v2 API.
API = os.environ.get("PATRONI_API", "etcd3")
HOSTS = ",".join(url.split("//")[1] for url in os.environ["ETCD_ENDPOINTS"].split(","))
PROGRAMS = "/usr/lib/postgresql"
VERSION = max(os.listdir(PROGRAMS), key=int)
# PostgreSQL refuses to run as root.
USER = pwd.getpwnam("postgres") if os.getuid() == 0 else pwd.getpwuid(os.getuid())


class Node:
    """A Patroni node on the default ports, at a loopback address that is unique to this run."""

    def __init__(self, number, directory):
        self.name = f"pg{number}"
        self.address = f"127.{120 + number}.{os.getpid() >> 8 & 255}.{os.getpid() & 255 or 1}"
        self.path = f"{directory}/{self.name}"
        with open(f"{self.path}.json", "w") as file:
            json.dump(self.config(), file)
        self.start()

    def start(self):
        with open(f"{self.path}.log", "a") as log:
            self.patroni = subprocess.Popen(
                ["patroni", f"{self.path}.json"],
                cwd=os.path.dirname(self.path),
                stdout=log,
                stderr=log,
                user=USER.pw_uid,
                group=USER.pw_gid,
            )

    def restart_if_killed(self):
        """Restarts Patroni if it was killed, for example by `corral try --kill bin/patroni`."""
        if self.patroni.poll() == -signal.SIGKILL:
            self.start()

    def config(self):
        api, database = f"{self.address}:8008", f"{self.address}:5432"
        return {
            "scope": "shop",
            "name": self.name,
            API: {"hosts": HOSTS},
            "restapi": {"listen": api, "connect_address": api},
            "bootstrap": {
                "dcs": {"ttl": 10, "loop_wait": 1, "retry_timeout": 3},
                "initdb": [{"auth": "trust"}, {"encoding": "UTF8"}, "no-sync"],
                "pg_hba": [
                    "host all all 127.0.0.0/8 trust",
                    "host replication all 127.0.0.0/8 trust",
                ],
            },
            "postgresql": {
                "listen": database,
                "connect_address": database,
                "bin_dir": f"{PROGRAMS}/{VERSION}/bin",
                "data_dir": self.path,
                "pgpass": f"{self.path}.pgpass",
                "parameters": {"unix_socket_directories": "", "fsync": "off"},
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
                "basebackup": [{"checkpoint": "fast"}],
            },
        }

    def get(self, path):
        """Returns the response of Patroni's REST API, or None if the request fails."""
        try:
            with urllib.request.urlopen(f"http://{self.address}:8008{path}", timeout=2) as response:
                return json.load(response)
        except OSError:
            return None

    def sql(self, text):
        connection = psycopg2.connect(host=self.address, user="postgres", connect_timeout=2)
        try:
            connection.autocommit = True
            with connection.cursor() as cursor:
                cursor.execute(text)
                return cursor.fetchall() if cursor.description else []
        finally:
            connection.close()

    def orders(self):
        return [order for (order,) in self.sql("select id from orders order by id")]

    def last_log_line(self):
        with open(f"{self.path}.log") as log:
            return f"{self.name}: {(log.readlines() or ['nothing'])[-1].strip()}"

    def kill(self):
        self.patroni.kill()
        self.patroni.wait()
        try:
            with open(f"{self.path}/postmaster.pid") as file:
                os.kill(int(file.readline()), signal.SIGQUIT)
        except (OSError, ValueError):
            pass


class PatroniTest(unittest.TestCase):
    def setUp(self):
        # A run that times out gets SIGTERM. Fail the test then, so that the cleanup stops PostgreSQL.
        signal.signal(signal.SIGTERM, lambda *_: self.fail_with_logs("received SIGTERM"))
        directory = tempfile.TemporaryDirectory(prefix="patroni-", ignore_cleanup_errors=True)
        self.addCleanup(directory.cleanup)
        os.chown(directory.name, USER.pw_uid, USER.pw_gid)
        self.nodes = []
        for number in (1, 2):
            node = Node(number, directory.name)
            self.addCleanup(node.kill)
            self.nodes.append(node)

    def wait_for(self, check, description):
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            for node in self.nodes:
                node.restart_if_killed()
            result = check()
            if result:
                return result
            time.sleep(0.1)
        return self.fail_with_logs(f"timed out after 60 s waiting for: {description}")

    def fail_with_logs(self, reason):
        self.fail("\n".join([reason, *map(Node.last_log_line, self.nodes)]))

    def find_primary_and_replica(self):
        """Returns the primary and its replica, or None until replication is running."""
        primaries = [node for node in self.nodes if node.get("/primary")]
        replicas = [node for node in self.nodes if node.get("/replica")]
        self.assertLess(len(primaries), 2, "two primaries")
        if not primaries or not replicas or not primaries[0].get("/patroni").get("replication"):
            return None
        return primaries[0], replicas[0]

    def insert_order(self, order):
        """Retries the insert until the current primary accepts it, as a well-behaved client does."""

        def attempt():
            for node in self.nodes:
                try:
                    if node.sql("select pg_is_in_recovery()") == [(False,)]:
                        node.sql(f"insert into orders values ({order}) on conflict do nothing")
                        return True
                except psycopg2.Error:
                    pass
            return False

        self.wait_for(attempt, f"order {order} is inserted")

    def test_no_order_is_lost(self):
        primary, _ = self.wait_for(self.find_primary_and_replica, "a primary with a replica")
        primary.sql("create table orders (id int primary key)")
        orders = list(range(20))
        for order in orders:
            self.insert_order(order)
            time.sleep(0.2)
        primary, replica = self.wait_for(self.find_primary_and_replica, "a primary with a replica, after the orders")
        self.assertEqual(primary.orders(), orders)
        self.wait_for(lambda: replica.orders() == orders, "all orders are on the replica")
        output = subprocess.check_output(
            ["patronictl", "-c", f"{primary.path}.json", "list", "-f", "json"]
        )
        roles = {member["Member"]: member["Role"] for member in json.loads(output)}
        self.assertEqual(roles, {primary.name: "Leader", replica.name: "Replica"})


if __name__ == "__main__":
    unittest.main()
