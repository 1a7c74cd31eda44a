"""Stores the queued orders. An order stays in the list "taken" until the database has it."""
import time

import psycopg2
import redis

queue = redis.Redis("queue", socket_timeout=5, decode_responses=True)


def store_orders(cursor):
    cursor.execute("CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY)")
    while True:
        order = queue.lindex("taken", 0) or queue.blmove("new", "taken", 1, "RIGHT", "LEFT")
        if order is not None:
            # After an error, the same order comes again, so the insert must be idempotent.
            cursor.execute("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", [order])
            queue.lrem("taken", 0, order)


while True:
    try:
        db = psycopg2.connect(
            host="db", user="postgres", connect_timeout=2, tcp_user_timeout=5000, keepalives_idle=2,
            keepalives_interval=1
        )
        db.autocommit = True
        store_orders(db.cursor())
    except (psycopg2.Error, redis.RedisError) as error:
        print(f"reconnecting after {error!r}")
        time.sleep(0.5)
