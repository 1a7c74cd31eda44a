#!/usr/bin/env python3
"""The client for the set workload. It stores each ID as a message in a replicated stream."""

import json
import sys

from jetstream import Rejected, Stream


def handle(stream, request):
    if request["op"] == "setup":
        # With a limit per subject, NATS starts a new .blk file after 4 MB instead of 8 MB.
        stream.create(num_replicas=3, max_msgs_per_subject=10**9)
        return {"type": "ok", "features": ["repeatable-read", "primary"]}
    if request["op"] == "primary":
        return {"type": "ok", "value": stream.find_leader()}
    if request["op"] == "add":
        # The padding makes a short run fill several .blk files.
        stream.publish("new", str(request["value"]).ljust(500))
        return {"type": "ok"}
    if request["op"] == "read":
        return {"type": "ok", "value": [int(body) for body in stream.read()]}
    if request["op"] == "read-copy":
        return {"type": "ok", "value": [int(body) for body in stream.read_replica(request["node"])]}
    return {"type": "unsupported"}


stream = None
for line in sys.stdin:
    request = json.loads(line)
    stream = stream or Stream(request["addresses"][request["node"]]["4222"], "orders")
    try:
        response = handle(stream, request)
    except Rejected as error:
        response = {"type": "fail", "error": str(error)}
    except OSError as error:
        response = {"type": "unknown", "error": str(error)}
    print(json.dumps({"id": request["id"], **response}), flush=True)
