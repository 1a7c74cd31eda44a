"""Keeps a local copy of a service's settings up to date with a watch."""
import itertools
import os
import time
from urllib.parse import urlsplit

import etcd3

urls = itertools.cycle(os.environ["ETCD_ENDPOINTS"].split(","))
settings = {}


def follow():
    while True:
        url = urlsplit(next(urls))
        etcd = etcd3.client(host=url.hostname, port=url.port, timeout=5)
        try:
            response = etcd.get_prefix_response("settings/")
            settings.clear()
            settings.update({kv.key: kv.value for kv in response.kvs})
            next_revision = response.header.revision + 1
            etcd.add_watch_prefix_callback("settings/", on_change, start_revision=next_revision)
            return
        except etcd3.exceptions.Etcd3Exception:
            time.sleep(0.1)


def on_change(response):
    for event in response.events:
        if isinstance(event, etcd3.events.PutEvent):
            settings[event.key] = event.value
        else:
            del settings[event.key]
