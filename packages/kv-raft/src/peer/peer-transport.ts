// The TCP transport, with one connection per pair of members and one listener per peer URL. A
// listener serves the peer protocol, and also the HTTP routes that real etcd proxies and etcdctl
// request there (/members, /version).
import { createServer as createHttpServer } from 'node:http';
import type { RequestListener, Server as HttpServer } from 'node:http';
import type { Server, Socket } from 'node:net';
import { TLSSocket, checkServerIdentity } from 'node:tls';
import type { PeerCertificate } from 'node:tls';
import { ConnectionTracker, unbracketHost } from '@corral/kit';
import type { Clock, DialOptions, Logger, Prng } from '@corral/kit';
import type { Message, NodeId } from '@corral/raft';
import type { Identity } from '../disk/storage.js';
import type {
  HostMessage,
  PeerAddress,
  PeerStats,
  SnapshotFiles,
  Transport,
  TransportEvents,
} from './transport.js';
import {
  decodeHello,
  decodeHostMessage,
  decodeMessage,
  encodeHostMessage,
  encodeJson,
  decodeLevel,
  encodeLevel,
  encodeMessage,
  frameType,
} from './codec.js';
import type { EncodedFrame, Hello, HelloResponse } from './codec.js';
import { encodeFrameHeader, magic } from './frame.js';
import { discardSocket, readFirstFrame } from './handshake.js';
import { formatLevel, v3Requirement } from '../disk/format-level.js';
import { PeerConnection } from './peer-connection.js';
import { boundAddress } from './peer-listeners.js';
import { PeerMetrics } from './peer-metrics.js';
import type { TrafficMetrics } from './peer-metrics.js';
import { receiveSnapshot, sendSnapshot } from './snapshot-stream.js';

/**
 * How long a new connection may take to send its first byte. An HTTP connection must complete its
 * one request and response in this time.
 */
const firstByteTimeoutMs = 10_000;
/** The timeout for the rest of a hello, once its first bytes have arrived. */
const helloTimeoutMs = 500;
/**
 * The limit on connections from IDs that are not in the member list. Some are allowed, because this
 * member may not yet know about a newly added one.
 */
const unknownPeersMax = 32;
/**
 * The limit on all connections to the peer port, including those that have not sent a hello yet. It
 * must fit within `reservedDescriptors`.
 */
const connectionsMax = 100;

type PeerTransportOptions = {
  readonly identity: Identity;
  readonly servers: readonly Server[];
  readonly httpHandler: RequestListener;
  readonly events: TransportEvents;
  readonly snapshots: SnapshotFiles;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly prng: Prng;
  readonly dialOptions: DialOptions;
  readonly electionTimeoutMs: number;
  /** A connection is closed if nothing is received for this long. Defaults to the election timeout. */
  readonly silenceMs?: number | undefined;
  /** The entry level that this member supports. */
  readonly level: number;
  readonly metrics?: TrafficMetrics | undefined;
};

export class PeerTransport implements Transport {
  readonly #options: PeerTransportOptions;
  readonly #http: HttpServer;
  readonly #peers = new Map<NodeId, PeerConnection>();
  readonly #connections = new ConnectionTracker({ most: connectionsMax, mostPerAddress: 0 });
  readonly #snapshotTransfers = new Map<NodeId, AbortController>();
  #addresses = new Map<NodeId, readonly string[]>();
  #removed: ReadonlySet<NodeId> = new Set();
  #isClosed = false;
  #levelMin: number = formatLevel.v2;
  #lastRejectionLoggedAt = -Infinity;

  constructor(options: PeerTransportOptions) {
    this.#options = options;
    // This HTTP server is only handed sockets and never listens, so Node does not enforce its
    // timeouts. `#onConnection` sets an overall timeout instead.
    this.#http = createHttpServer((request, response) => {
      response.shouldKeepAlive = false;
      options.httpHandler(request, response);
    });
    for (const server of options.servers) {
      // Track each socket before its TLS handshake, so that unfinished handshakes count toward the
      // limit and are closed on shutdown.
      server.on('connection', (socket: Socket) => this.#connections.add(socket));
      if (!boundAddress(server).secure) {
        server.on('connection', (socket) => this.#onConnection(socket));
        continue;
      }
      server.on('secureConnection', (socket: TLSSocket) => {
        this.#connections.secured(socket);
        this.#onConnection(socket);
      });
    }
  }

  send(messages: readonly Message[]): void {
    const perPeer = new Map<NodeId, EncodedFrame[]>();
    for (const message of messages) {
      if (message.kind === 'snapshot') {
        this.#sendSnapshot(message);
        continue;
      }
      const frames = perPeer.get(message.to);
      if (frames === undefined) perPeer.set(message.to, [encodeMessage(message)]);
      else frames.push(encodeMessage(message));
    }
    for (const [to, frames] of perPeer) this.#peers.get(to)?.send(frames);
  }

  sendHost(to: NodeId, message: HostMessage): void {
    this.#peers.get(to)?.send([encodeHostMessage(message)]);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#isClosed) return;
    this.#addresses = new Map(peers.map(({ id, peerUrls }) => [id, peerUrls]));
    for (const [id, connection] of this.#peers) {
      if (this.#addresses.has(id)) continue;
      connection.close();
      this.#peers.delete(id);
    }
    for (const peer of peers) this.#getOrCreatePeer(peer.id).setAddress(peer);
  }

  setRemoved(ids: ReadonlySet<NodeId>): void {
    this.#removed = ids;
  }

  requireLevel(level: number): void {
    this.#levelMin = level;
    for (const peer of this.#peers.values()) peer.closeIfOutdated();
  }

  connected(node: NodeId): boolean {
    return this.#peers.get(node)?.up === true;
  }

  isSilent(node: NodeId): boolean {
    return this.#peers.get(node)?.isSilent === true;
  }

  stats(): readonly PeerStats[] {
    return [...this.#peers.values()].map((peer) => peer.stats());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const controller of this.#snapshotTransfers.values())
      controller.abort(new Error('this server is shutting down'));
    for (const peer of this.#peers.values()) peer.close();
    this.#connections.destroy();
    await Promise.all(
      this.#options.servers.map(
        (server) => new Promise<void>((resolve) => server.close(() => resolve())),
      ),
    );
  }

  #getOrCreatePeer(id: NodeId): PeerConnection {
    const existing = this.#peers.get(id);
    if (existing !== undefined) return existing;
    const { identity, clock, logger, prng, dialOptions, electionTimeoutMs, events, level } =
      this.#options;
    const { silenceMs = electionTimeoutMs } = this.#options;
    const peer: PeerConnection = new PeerConnection({
      id,
      self: identity.memberId,
      clusterId: identity.clusterId,
      clock,
      logger: logger.child({ peer: id }),
      prng,
      dialOptions,
      electionTimeoutMs,
      silenceMs,
      metrics: this.#createMetrics(id),
      onFrame: (type, payload) => this.#onFrame(id, type, payload),
      onPartialFrame: () => events.onPart(id),
      level,
      levelMin: () => this.#levelMin,
      onStartedBefore: () => events.onStartedBefore(),
      onUp: (peerLevel) => events.onPeerUp(id, peerLevel),
      onDown: (reason) => {
        events.onPeerDown(id, reason);
        // A peer that is not in the member list is never redialed, so forget it unless it has
        // already reconnected.
        queueMicrotask(() => {
          const isAbandoned = this.#isUnknownPeer(id) && !peer.up && this.#peers.get(id) === peer;
          if (isAbandoned) this.#peers.delete(id);
        });
      },
      onRemoved: () => events.onRemoved(),
    });
    this.#peers.set(id, peer);
    return peer;
  }

  #createMetrics(id: NodeId): PeerMetrics | undefined {
    const { metrics } = this.#options;
    return metrics && new PeerMetrics(metrics, id, () => !this.#isUnknownPeer(id));
  }

  #onFrame(from: NodeId, type: number, payload: Buffer): void {
    const { events, identity } = this.#options;
    const message = decodeMessage(type, payload, { from, to: identity.memberId });
    if (message !== undefined) {
      events.onMessage(message);
      return;
    }
    const hostMessage = decodeHostMessage(type, payload);
    if (hostMessage !== undefined) events.onHostMessage(from, hostMessage);
  }

  /** Routes a new connection to the peer protocol or to HTTP, depending on its first byte. */
  #onConnection(socket: Socket): void {
    if (this.#isClosed) {
      discardSocket(socket);
      return;
    }
    const onError = (): void => discardSocket(socket);
    socket.once('error', onError);
    const timer = this.#options.clock.setTimer(firstByteTimeoutMs, () => discardSocket(socket));
    socket.once('close', () => timer.cancel());
    socket.once('data', (chunk: Buffer) => {
      if (chunk[0] === magic[0]) {
        timer.cancel();
        this.#onPeerProtocol(socket, chunk);
        return;
      }
      socket.off('error', onError);
      socket.unshift(chunk);
      this.#http.emit('connection', socket);
    });
  }

  #onPeerProtocol(socket: Socket, initialBytes: Buffer): void {
    const timer = this.#options.clock.setTimer(helloTimeoutMs, () => discardSocket(socket));
    socket.once('close', () => timer.cancel());
    const reject = (): void => {
      timer.cancel();
      discardSocket(socket);
    };
    if (initialBytes.length < magic.length) {
      // Wait for more data, because TCP may split the magic bytes across chunks.
      socket.once('data', (chunk: Buffer) => {
        timer.cancel();
        this.#onPeerProtocol(socket, Buffer.concat([initialBytes, chunk]));
      });
      return;
    }
    const rest = initialBytes.subarray(magic.length);
    if (!initialBytes.subarray(0, magic.length).equals(magic)) {
      reject();
      return;
    }
    readFirstFrame(
      socket,
      rest,
      (type, payload, afterHello) => {
        timer.cancel();
        if (type === frameType.hello) this.#onHello(socket, decodeHello(payload), afterHello);
        else reject();
      },
      reject,
    );
  }

  #onHello(socket: Socket, hello: Hello, rest: Buffer): void {
    const respond = (response: HelloResponse): void => {
      const { type, parts } = encodeJson(frameType.helloResponse, response);
      const bytes = Buffer.concat([encodeFrameHeader(type, parts), ...parts]);
      if (response.ok) {
        socket.write(bytes);
        return;
      }
      // Ignore any further errors on a rejected connection.
      socket.on('error', () => undefined);
      socket.end(bytes);
    };
    const rejection = this.#validateHello(hello) ?? this.#validateCertificate(hello, socket);
    if (rejection !== undefined) {
      respond(rejection);
      this.#logRejection(hello, rejection);
      return;
    }
    socket.removeAllListeners('error');
    this.#connections.keep(socket);
    if (hello.hasStarted === true) this.#options.events.onStartedBefore();
    if (hello.snapshot === undefined) {
      this.#getOrCreatePeer(hello.from).handleIncoming(
        socket,
        { rest, level: decodeLevel(hello), dial: hello.dial },
        respond,
      );
      return;
    }
    respond({ ok: true, ...encodeLevel(this.#options.level) });
    const { snapshots, events, identity, logger } = this.#options;
    const { term, meta } = hello.snapshot;
    const { from } = hello;
    void receiveSnapshot({ socket, rest, meta, snapshots, logger }).then((stored) => {
      if (!stored || this.#isClosed) return;
      events.onSnapshot(from, { kind: 'snapshot', from, to: identity.memberId, term, meta });
    });
  }

  #validateHello(hello: Hello): (HelloResponse & { readonly ok: false }) | undefined {
    const { clusterId, memberId } = this.#options.identity;
    const reject = (
      reason: (HelloResponse & { readonly ok: false })['reason'],
      message: string,
    ): HelloResponse & { readonly ok: false } => ({ ok: false, reason, message });
    const { protocol } = hello as { readonly protocol: number };
    if (protocol !== 1) return reject('protocol', `protocol version ${protocol} is not supported`);
    if (hello.clusterId !== clusterId) {
      const message = `cluster ID mismatch: this member belongs to ${clusterId}, not to ${hello.clusterId}`;
      return reject('cluster-mismatch', message);
    }
    if (hello.from === memberId) {
      return reject('wrong-addressee', `this is member ${memberId} itself`);
    }
    if (hello.to !== memberId) {
      return reject('wrong-addressee', `this is member ${memberId}, not ${hello.to}`);
    }
    if (this.#removed.has(hello.from)) {
      return reject('removed', `member ${hello.from} was removed from the cluster`);
    }
    if (decodeLevel(hello) < this.#levelMin) {
      const message = `this cluster contains v3 data: start member ${hello.from} with ${v3Requirement}`;
      return reject('protocol', message);
    }
    if (this.#isUnknownPeer(hello.from) && !this.#peers.has(hello.from)) {
      const unknownCount = [...this.#peers.keys()].filter((id) => this.#isUnknownPeer(id)).length;
      if (unknownCount >= unknownPeersMax) {
        const message = `${unknownCount} unknown members are already connected`;
        return reject('crowded', message);
      }
    }
    return undefined;
  }

  #isUnknownPeer(id: NodeId): boolean {
    return !this.#addresses.has(id);
  }

  /** Rejects a peer whose client certificate is not valid for its peer URLs. */
  #validateCertificate(
    { from }: Hello,
    socket: Socket,
  ): (HelloResponse & { readonly ok: false }) | undefined {
    // Without -peer-client-cert-auth, there is no verified client certificate to check.
    // Test `encrypted` first, because using `TLSSocket` loads node:tls.
    if (!('encrypted' in socket && socket instanceof TLSSocket && socket.authorized))
      return undefined;
    // An unknown member has no URLs, so only the key usage of its certificate is checked.
    const urls = this.#addresses.get(from) ?? [];
    const problem = checkMemberCertificate(socket.getPeerCertificate(), urls);
    if (problem === undefined) return undefined;
    return { ok: false, reason: 'certificate', message: `member ${from}: ${problem}` };
  }

  #sendSnapshot(message: Message & { readonly kind: 'snapshot' }): void {
    const { to, term, meta } = message;
    const { identity, clock, dialOptions, snapshots, events, electionTimeoutMs, level } =
      this.#options;
    const levelMin = this.#levelMin;
    const startedAt = clock.now();
    const urls = this.#addresses.get(to) ?? [];
    if (urls.length === 0 || this.#snapshotTransfers.has(to)) {
      queueMicrotask(() => events.onSnapshotSent(to, false));
      return;
    }
    const controller = new AbortController();
    this.#snapshotTransfers.set(to, controller);
    const { clusterId, memberId: from } = identity;
    const hello: Hello = {
      protocol: 1,
      clusterId,
      from,
      to,
      ...encodeLevel(level),
      snapshot: { term, meta },
    };
    const { signal } = controller;
    const snapshotOptions = { hello, meta, snapshots, signal };
    const transfer = { ...snapshotOptions, urls, clock, dialOptions, electionTimeoutMs, levelMin };
    void sendSnapshot(transfer).then((arrived) => {
      this.#snapshotTransfers.delete(to);
      if (arrived)
        this.#createMetrics(to)?.recordSent(frameType.snapshotEnd, clock.now() - startedAt);
      else this.#createMetrics(to)?.recordFailure(frameType.snapshotEnd);
      if (!this.#isClosed) events.onSnapshotSent(to, arrived);
    });
  }

  /** Logs a rejected handshake at most once a minute, because the peer keeps redialing. */
  #logRejection(hello: Hello, rejection: HelloResponse & { readonly ok: false }): void {
    const now = this.#options.clock.now();
    if (now - this.#lastRejectionLoggedAt < 60_000) return;
    this.#lastRejectionLoggedAt = now;
    const { logger } = this.#options;
    logger.warn('rejected a peer', { from: hello.from, reason: rejection.message });
  }
}

/** The OID of the extended key usage id-kp-serverAuth. (RFC 5280, 4.2.1.12) */
const serverAuthOid = '1.3.6.1.5.5.7.3.1';

/**
 * Checks that a certificate belongs to the member with these peer URLs, and returns a description
 * of the problem if not. The CA's signature alone does not identify the machine.
 * A member uses one certificate for both listening and dialing. So the certificate must allow
 * server authentication, and must match the host of one URL. If `peerUrls` is empty, any host is
 * accepted.
 */
function checkMemberCertificate(
  certificate: Pick<PeerCertificate, 'subject' | 'subjectaltname' | 'ext_key_usage'>,
  peerUrls: readonly string[],
): string | undefined {
  const { ext_key_usage: usage } = certificate;
  if (usage !== undefined && !usage.includes(serverAuthOid)) {
    return 'its certificate is for clients only; it needs both the serverAuth and clientAuth usages';
  }
  if (peerUrls.length === 0) return undefined;
  const hosts = peerUrls.map((url) => unbracketHost(new URL(url).hostname));
  const matchesHost = (host: string): boolean =>
    checkServerIdentity(host, certificate as PeerCertificate) === undefined;
  if (hosts.some(matchesHost)) return undefined;
  const names = certificate.subjectaltname ?? 'no names';
  return `its certificate is not valid for any of ${hosts.join(', ')}; it lists ${names}`;
}
