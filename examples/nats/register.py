#!/usr/bin/env python3
"""The client for the register workload. It reads from the leader, or with --direct from any replica."""

import json
import sys

from jetstream import Rejected, Stream


def handle(stream, request):
    key = request.get("key")
    if request["op"] == "setup":
        stream.create(num_replicas=3, max_msgs_per_subject=1, allow_direct=True)
        return {"type": "ok", "features": ["primary"]}
    if request["op"] == "primary":
        return {"type": "ok", "value": stream.find_leader()}
    if request["op"] == "read":
        body = stream.get_direct(key) if "--direct" in sys.argv else stream.get(key)[0]
        return {"type": "ok", "value": json.loads(body or "null")}
    if request["op"] == "write":
        stream.publish(key, json.dumps(request["value"]))
        return {"type": "ok"}
    if request["op"] == "cas":
        body, sequence = stream.get(key)
        current = json.loads(body or "null")
        matches = current == request["expected"]
        # A value that differs is written back, which is rejected if the read was stale.
        stream.publish(key, json.dumps(request["value"] if matches else current), sequence)
        return {"type": "ok", "value": matches}
    return {"type": "unsupported"}


stream = None
for line in sys.stdin:
    request = json.loads(line)
    stream = stream or Stream(request["addresses"][request["node"]]["4222"], "registers")
    try:
        response = handle(stream, request)
    except Rejected as error:
        response = {"type": "fail", "error": str(error)}
    except OSError as error:
        response = {"type": "unknown", "error": str(error)}
    print(json.dumps({"id": request["id"], **response}), flush=True)
