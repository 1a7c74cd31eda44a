"""A minimal NATS JetStream client, so that the example needs only Python's standard library."""

import base64
import json
import socket
import uuid

TIMEOUT_SECONDS = 2.5
BATCH_SIZE = 5000
NO_MESSAGE_FOUND = 10037
WRONG_LAST_SEQUENCE = 10071


class Error(OSError):
    """The request failed, but it may have had an effect."""

    def __init__(self, message, code=None):
        super().__init__(message)
        self.code = code


class Rejected(Error):
    """The request certainly had no effect."""


class Connection:
    """Speaks the NATS wire protocol with one server. It reconnects, but never retries a request."""

    def __init__(self, address):
        self.address = address
        self.socket = None

    def request(self, subject, body="", header=None):
        """Returns the status, the reply subject and the body of the first response."""
        return next(self.responses(subject, body, header))

    def responses(self, subject, body, header=None):
        try:
            if not self.socket:
                self._connect()
            inbox = f"{self.inbox_prefix}.{uuid.uuid4().hex}"
            headers = f"NATS/1.0\r\n{header}\r\n\r\n" if header else ""
            sizes = f"{len(headers.encode())} {len((headers + body).encode())}"
            self.socket.sendall(f"HPUB {subject} {inbox} {sizes}\r\n{headers}{body}\r\n".encode())
            while True:
                recipient, status, reply, data = self._receive()
                # Late responses are skipped. A consumer's messages keep their original subject.
                if recipient == inbox or (reply and ".MSG.NEXT." in subject):
                    if status == 503:
                        raise Rejected(f"no responders for {subject}")
                    yield status, reply, data
        except OSError:
            self.close()
            raise

    def close(self):
        if self.socket:
            self.reader.close()
            self.socket.close()
            self.socket = None

    def _connect(self):
        host, port = self.address.rsplit(":", 1)
        self.inbox_prefix = f"_INBOX.{uuid.uuid4().hex}"
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True})
        try:
            self.socket = socket.create_connection((host, int(port)), TIMEOUT_SECONDS)
            self.reader = self.socket.makefile("rb", 1 << 16)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if not self.reader.readline().startswith(b"INFO"):
                raise Error("the server sent no greeting")
            self.socket.sendall(f"CONNECT {options}\r\nSUB {self.inbox_prefix}.* 1\r\n".encode())
        except OSError as error:
            raise Rejected(f"cannot connect to {self.address}: {error}") from error

    def _receive(self):
        while (line := self.reader.readline().decode()).endswith("\n"):
            verb, *fields = line.split()
            if verb == "PING":
                self.socket.sendall(b"PONG\r\n")
            elif verb == "-ERR":
                raise Error(line.strip())
            elif verb in ("MSG", "HMSG"):
                size = int(fields.pop())
                header_size = int(fields.pop()) if verb == "HMSG" else 0
                data = self.reader.read(size + 2)
                if len(data) < size + 2:
                    break
                status = int(data[9:12]) if header_size and data.startswith(b"NATS/1.0 ") else None
                reply = fields[2] if len(fields) > 2 else None
                return fields[0], status, reply, data[header_size:size]
        raise Error("the server closed the connection")


class Stream:
    """A stream that stores the subjects NAME.KEY, accessed through the server at one address."""

    def __init__(self, address, name):
        self.connection = Connection(address)
        self.name = name

    def create(self, **config):
        self._api(f"STREAM.CREATE.{self.name}", name=self.name, subjects=[f"{self.name}.>"], **config)

    def publish(self, key, body, last_sequence=None):
        """Returns the message's sequence number. `last_sequence` must match the key's, if it is set."""
        header = f"Nats-Expected-Last-Subject-Sequence: {last_sequence}"
        return self._call(f"{self.name}.{key}", body, None if last_sequence is None else header)["seq"]

    def get(self, key):
        """Returns the body and the sequence number of the key's last message on the leader."""
        try:
            response = self._api(f"STREAM.MSG.GET.{self.name}", last_by_subj=f"{self.name}.{key}")
        except Error as error:
            if error.code == NO_MESSAGE_FOUND:
                return None, 0
            raise
        return base64.b64decode(response["message"]["data"]), response["message"]["seq"]

    def get_direct(self, key):
        """Returns the body of the key's last message on any replica."""
        status, _, body = self.connection.request(f"$JS.API.DIRECT.GET.{self.name}.{self.name}.{key}")
        if status not in (None, 404):
            raise Error(f"the direct get returned status {status}")
        return None if status else body

    def read(self):
        """Yields the bodies of all messages on the leader, and raises if they may be incomplete."""
        if self._is_lost():
            return
        leader = self.find_leader()
        # A deposed or newly elected leader may be behind. A replica that has this empty message has
        # applied every earlier write.
        barrier = self.publish("barrier", "")
        has_barrier = False
        for sequence, body in self._consume(leader):
            if body:
                yield body
            elif sequence == barrier:
                has_barrier = True
        if not has_barrier or self.find_leader() != leader:
            raise Error(f"{leader} is behind, or is no longer the leader")

    def read_replica(self, server):
        """Yields the bodies of all messages that one server stores."""
        if not self._is_lost():
            yield from (body for _, body in self._consume(server) if body)

    def _is_lost(self):
        # A server that is still recovering also responds with "stream not found", so only the
        # metadata leader's list counts, and only after a change of the metadata has been committed.
        if self._is_listed():
            return False
        probe = uuid.uuid4().hex
        self._api(f"STREAM.CREATE.{probe}", name=probe, storage="memory", num_replicas=3)
        self._api(f"STREAM.DELETE.{probe}")
        return not self._is_listed()

    def _is_listed(self):
        return self.name in (self._api("STREAM.NAMES")["streams"] or [])

    def find_leader(self):
        leader = self._api(f"STREAM.INFO.{self.name}").get("cluster", {}).get("leader")
        if not leader:
            raise Error(f"the stream {self.name} has no leader")
        return leader

    def _consume(self, server):
        consumer = self._create_consumer(server)
        pull = json.dumps({"batch": BATCH_SIZE, "no_wait": True})
        count, status = 0, None
        # Status 408 ends a short batch, and 404 means that no message is left.
        while status != 404:
            batch_end = count + BATCH_SIZE
            batch = self.connection.responses(f"$JS.API.CONSUMER.MSG.NEXT.{consumer}", pull)
            for status, reply, body in batch:
                if status in (404, 408):
                    break
                count += 1
                # The subject is $JS.ACK.STREAM.CONSUMER.DELIVERIES.SEQUENCE.COUNT.TIME.PENDING.
                if status or int(reply.split(".")[6]) != count:
                    self.connection.close()
                    raise Error(f"{server} did not deliver message {count}: {status or reply}")
                yield int(reply.split(".")[5]), body
                if count == batch_end:
                    break
        info = self._api(f"CONSUMER.INFO.{consumer}")
        if info["cluster"].get("leader") != server or info["delivered"]["consumer_seq"] != count:
            raise Error(f"the read from {server} was interrupted after {count} messages")

    def _create_consumer(self, server):
        # A consumer reads the replica of the server that it runs on, which NATS chooses at random.
        # NATS deletes the consumers after they have been idle for 5 s.
        config = {"ack_policy": "none", "num_replicas": 1, "mem_storage": True}
        for _ in range(40):
            info = self._api(f"CONSUMER.CREATE.{self.name}", stream_name=self.name, config=config)
            if info["cluster"].get("leader") == server:
                return f"{self.name}.{info['name']}"
        raise Error(f"NATS placed no consumer on {server}")

    def _api(self, path, **arguments):
        return self._call(f"$JS.API.{path}", json.dumps(arguments))

    def _call(self, subject, body, header=None):
        response = json.loads(self.connection.request(subject, body, header)[2])
        if error := response.get("error"):
            code = error.get("err_code")
            raise (Rejected if code == WRONG_LAST_SEQUENCE else Error)(error.get("description"), code)
        return response
