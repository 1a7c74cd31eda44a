"""A client for etcd's JSON gateway. Every failed request raises an OSError."""
import base64
import http.client
import json
import os
import urllib.error
import urllib.request

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def encode(text):
    return base64.b64encode(text.encode()).decode()


def decode(data):
    return base64.b64decode(data).decode()


class Client:
    def __init__(self, variable="ETCD_ENDPOINTS"):
        self.urls = os.environ[variable].split(",")

    def get(self, key, revision=0):
        """Returns None if the key does not exist."""
        response = self.call("kv/range", {"key": encode(key), "revision": revision})
        return decode(response["kvs"][0]["value"]) if response.get("kvs") else None

    def put(self, key, value, lease=0):
        """Returns the revision of the write."""
        request = {"key": encode(key), "value": encode(value), "lease": lease}
        return int(self.call("kv/put", request)["header"]["revision"])

    def create(self, key, value, lease=0):
        """Writes the key unless it exists, and returns whether it did."""
        return self.put_if(key, "EQUAL", key, value, lease) is not None

    def put_if_exists(self, guard, key, value):
        """Returns the revision of the write, or None if the key `guard` does not exist."""
        return self.put_if(guard, "GREATER", key, value)

    def put_if(self, guard, result, key, value, lease=0):
        compare = {"key": encode(guard), "target": "CREATE", "result": result, "create_revision": 0}
        put = {"key": encode(key), "value": encode(value), "lease": lease}
        response = self.call("kv/txn", {"compare": [compare], "success": [{"request_put": put}]})
        return int(response["header"]["revision"]) if response.get("succeeded") else None

    def delete(self, key):
        self.call("kv/deleterange", {"key": encode(key)})

    def grant(self, ttl_seconds):
        return int(self.call("lease/grant", {"TTL": ttl_seconds})["ID"])

    def renew(self, lease):
        """Returns whether the lease still exists."""
        return int(self.call("lease/keepalive", {"ID": lease}).get("TTL", 0)) > 0

    def revoke(self, lease):
        self.call("lease/revoke", {"ID": lease})

    def watch(self, key, start_revision=0):
        """Returns the store's revision, and an endless iterator of (revision, value) pairs."""
        request = {"create_request": {"key": encode(key), "start_revision": start_revision}}
        stream = self.open("watch", request)
        return int(read_message(stream)["header"]["revision"]), read_events(stream)

    def call(self, path, request):
        with self.open(path, request) as response:
            return read_message(response)

    def open(self, path, request):
        """Sends the request to the first member that accepts a connection."""
        body = json.dumps(request).encode()
        for url in self.urls[:-1]:
            try:
                return opener.open(f"{url}/v3/{path}", body)
            except urllib.error.URLError as error:
                if not isinstance(error.reason, ConnectionRefusedError):
                    raise
        return opener.open(f"{self.urls[-1]}/v3/{path}", body)


def read_message(stream):
    try:
        message = json.loads(stream.readline())
    except (http.client.HTTPException, ValueError) as error:
        raise ConnectionError("connection closed") from error
    if "error" in message:
        raise ConnectionError(message["error"])
    return message.get("result", message)


def read_events(stream):
    with stream:
        while True:
            message = read_message(stream)
            if message.get("canceled"):
                raise ConnectionError("the watch was canceled")
            for event in message.get("events", []):
                yield int(event["kv"]["mod_revision"]), decode(event["kv"].get("value", ""))
