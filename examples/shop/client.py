#!/usr/bin/env python3
"""The client of `corral check run`. It places and lists orders through the shop's web server."""
import json
import sys
from urllib.request import urlopen

for line in sys.stdin:
    request = json.loads(line)
    url = f"http://{request['addresses']['web']['8080']}/orders"
    try:
        if request["op"] == "add":
            urlopen(f"{url}/{request['value']}", data=b"", timeout=10).close()
            response = {"type": "ok"}
        elif request["op"] == "read":
            response = {"type": "ok", "value": json.load(urlopen(url, timeout=10))}
        elif request["op"] == "setup":
            response = {"type": "ok", "features": ["repeatable-read"]}
        else:
            response = {"type": "unsupported"}
    except Exception as error:
        response = {"type": "unknown", "error": str(error)}
    print(json.dumps({"id": request["id"], **response}), flush=True)
