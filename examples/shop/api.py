"""The shop's API. POST /orders/ID accepts an order, and GET /orders lists those that are stored."""
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

queue = redis.Redis("queue", socket_timeout=2)


def connect():
    # Without keepalives, a query would wait forever for a database that has lost power.
    connection = psycopg2.connect(
        host="db", user="postgres", connect_timeout=2, keepalives_idle=2, keepalives_interval=1
    )
    connection.autocommit = True
    return connection


db = connect()


def list_orders():
    global db
    # if db.closed: db = connect()
    with db.cursor() as cursor:
        cursor.execute("SELECT id FROM orders")
        return [order for (order,) in cursor]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(list_orders)

    def do_POST(self):
        self.respond(lambda: queue.lpush("new", int(self.path.removeprefix("/orders/"))))

    def respond(self, action):
        try:
            status, body = 200, action()
        except Exception as error:
            print(f"{self.command} {self.path} failed: {error!r}")
            status, body = 500, str(error)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
