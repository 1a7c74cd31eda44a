// Tracks a server's connections and limits their number, because its files and its cluster peers
// also need file descriptors. At the limit, the connection that has waited longest without a
// complete request is closed. Thousands of clients that only send an occasional byte therefore
// cannot lock others out.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { clientNetworkKey } from './hosts.js';

/** File descriptors reserved for files and peers. Clients may use the rest (etcd 2.3, etcdmain/etcd.go). */
export const reservedDescriptors = 150;

export class ConnectionTracker {
  readonly #connectionsMax: number;
  readonly #connectionsPerAddressMax: number;
  /**
   * All open TCP sockets. This includes sockets that are still in a TLS handshake, which the HTTP
   * servers do not know about yet.
   */
  readonly #sockets = new Set<Socket>();
  /**
   * The sockets that are waiting for a complete request, oldest first. Each maps to its `bytesRead`
   * at the time it started waiting.
   */
  readonly #evictionQueue = new Map<Socket, number>();
  /** The response to each socket's latest complete request. */
  readonly #latestResponses = new WeakMap<Socket, ServerResponse>();
  readonly #countsByAddress = new Map<string, number>();
  readonly #tcpSockets = new WeakMap<Socket, Socket>();
  readonly #socketsByEndpoints = new Map<string, Socket>();
  #isDraining = false;

  /**
   * `most` limits the total number of connections. `mostPerAddress` limits the connections from one
   * client, and 0 disables that limit.
   */
  constructor(options: { readonly most: number; readonly mostPerAddress: number }) {
    this.#connectionsMax = options.most;
    this.#connectionsPerAddressMax = options.mostPerAddress;
  }

  add(socket: Socket): void {
    const address = clientNetworkKey(socket.remoteAddress);
    const count = (this.#countsByAddress.get(address) ?? 0) + 1;
    if (this.#connectionsPerAddressMax > 0 && count > this.#connectionsPerAddressMax) {
      socket.destroy();
      return;
    }
    const endpoints = endpointKey(socket);
    this.#countsByAddress.set(address, count);
    this.#sockets.add(socket);
    this.#evictionQueue.set(socket, 0);
    this.#socketsByEndpoints.set(endpoints, socket);
    socket.once('close', () => {
      const remaining = (this.#countsByAddress.get(address) ?? 1) - 1;
      if (remaining > 0) this.#countsByAddress.set(address, remaining);
      else this.#countsByAddress.delete(address);
      this.#sockets.delete(socket);
      this.#evictionQueue.delete(socket);
      this.#socketsByEndpoints.delete(endpoints);
    });
    if (this.#sockets.size <= this.#connectionsMax) return;
    for (const oldest of this.#evictionQueue.keys()) {
      // Dequeue the socket now instead of on 'close', which fires later. Otherwise the next new
      // connection would evict the same socket again.
      this.#evictionQueue.delete(oldest);
      oldest.destroy();
      break;
    }
  }

  /** Records that a connection has completed its TLS handshake. */
  secured(socket: Socket): void {
    const tcpSocket = this.#socketsByEndpoints.get(endpointKey(socket));
    if (tcpSocket !== undefined) this.#tcpSockets.set(socket, tcpSocket);
  }

  /**
   * Records the start of a request. The connection cannot be evicted from the time the request is
   * complete until its response is sent.
   */
  asked(request: IncomingMessage, response: ServerResponse): void {
    const socket = this.#tcpSockets.get(request.socket) ?? request.socket;
    const { headers } = request;
    const isComplete =
      headers['transfer-encoding'] === undefined && (headers['content-length'] ?? '0') === '0';
    const onComplete = (): void => {
      this.#latestResponses.set(socket, response);
      this.#evictionQueue.delete(socket);
    };
    if (isComplete) onComplete();
    else request.once('end', onComplete);
    response.once('close', () => {
      // Stop waiting for the request body, so that a body that ends after the response cannot exempt the socket
      // from eviction. Then make the socket evictable, unless a pipelined request has already arrived.
      request.off('end', onComplete);
      if (this.#latestResponses.get(socket) === response && !socket.destroyed)
        this.#markEvictable(request.socket);
    });
  }

  /** Exempts a connection from eviction, for example because it belongs to a known client. */
  keep(socket: Socket): void {
    this.#evictionQueue.delete(this.#tcpSockets.get(socket) ?? socket);
  }

  /**
   * Ends the exemption that `keep` granted, once the response has been sent. The connection moves
   * to the end of the eviction queue.
   */
  answered(socket: Socket): void {
    this.#evictionQueue.delete(this.#tcpSockets.get(socket) ?? socket);
    this.#markEvictable(socket);
  }

  /**
   * Starts draining, so that each connection closes after its current request. A connection that
   * has already been served closes immediately, unless its next request has started to arrive.
   */
  endIdle(): void {
    this.#isDraining = true;
    for (const [socket, bytesReadBefore] of this.#evictionQueue) {
      if (bytesReadBefore > 0 && socket.bytesRead === bytesReadBefore) socket.destroy();
    }
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #markEvictable(socket: Socket): void {
    const tcpSocket = this.#tcpSockets.get(socket) ?? socket;
    if (!this.#sockets.has(tcpSocket)) return;
    if (this.#isDraining) socket.destroySoon();
    else this.#evictionQueue.set(tcpSocket, tcpSocket.bytesRead);
  }
}

/**
 * The key includes the local endpoint, because a client may use one source port for connections to
 * two different server ports.
 */
function endpointKey({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return [localAddress, localPort, remoteAddress, remotePort].join(' ');
}
