// Tracks a server's connections and limits their number, because its files and its cluster peers
// also need file descriptors. At the limit, the connection that has waited longest without a
// complete request is closed. Thousands of clients that only send an occasional byte therefore
// cannot lock others out.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { networkOf } from './hosts.js';

/** File descriptors reserved for files and peers. Clients may use the rest (etcd 2.3, etcdmain/etcd.go). */
export const ownDescriptors = 150;

export class Connections {
  readonly #most: number;
  readonly #mostPerAddress: number;
  /**
   * The underlying TCP sockets. They include those in a TLS handshake, which the HTTP servers do
   * not know about yet.
   */
  readonly #sockets = new Set<Socket>();
  /** Sockets without a complete request, oldest first, each with its `bytesRead` at the time it started waiting. */
  readonly #waiting = new Map<Socket, number>();
  /** The response to each socket's latest complete request. */
  readonly #answering = new WeakMap<Socket, ServerResponse>();
  readonly #perAddress = new Map<string, number>();
  /** Maps the TLS socket that a request refers to onto its underlying TCP socket. */
  readonly #below = new WeakMap<Socket, Socket>();
  readonly #byEnds = new Map<string, Socket>();
  #isEnding = false;

  /**
   * `most` limits the total number of connections, and `mostPerAddress` the number from one client,
   * where 0 means no limit.
   */
  constructor(options: { readonly most: number; readonly mostPerAddress: number }) {
    this.#most = options.most;
    this.#mostPerAddress = options.mostPerAddress;
  }

  add(socket: Socket): void {
    const address = networkOf(socket.remoteAddress);
    const count = (this.#perAddress.get(address) ?? 0) + 1;
    if (this.#mostPerAddress > 0 && count > this.#mostPerAddress) {
      socket.destroy();
      return;
    }
    const ends = endsOf(socket);
    this.#perAddress.set(address, count);
    this.#sockets.add(socket);
    this.#waiting.set(socket, 0);
    this.#byEnds.set(ends, socket);
    socket.once('close', () => {
      const left = (this.#perAddress.get(address) ?? 1) - 1;
      if (left > 0) this.#perAddress.set(address, left);
      else this.#perAddress.delete(address);
      this.#sockets.delete(socket);
      this.#waiting.delete(socket);
      this.#byEnds.delete(ends);
    });
    if (this.#sockets.size <= this.#most) return;
    for (const longest of this.#waiting.keys()) {
      // The 'close' event fires later. A connection that arrives before then must evict a different
      // socket.
      this.#waiting.delete(longest);
      longest.destroy();
      break;
    }
  }

  /** Records that a connection has completed its TLS handshake. */
  secured(socket: Socket): void {
    const below = this.#byEnds.get(endsOf(socket));
    if (below !== undefined) this.#below.set(socket, below);
  }

  /**
   * Records the start of a request. The connection cannot be evicted from the time the request is
   * complete until its response is sent.
   */
  asked(request: IncomingMessage, response: ServerResponse): void {
    const socket = this.#below.get(request.socket) ?? request.socket;
    const { headers } = request;
    const isWhole =
      headers['transfer-encoding'] === undefined && (headers['content-length'] ?? '0') === '0';
    const onWhole = (): void => {
      this.#answering.set(socket, response);
      this.#waiting.delete(socket);
    };
    if (isWhole) onWhole();
    else request.once('end', onWhole);
    response.once('close', () => {
      // A response may finish before its request does, and a pipelined request may already be complete.
      request.off('end', onWhole);
      if (this.#answering.get(socket) === response && !socket.destroyed) this.#wait(request.socket);
    });
  }

  /** Exempts a connection from eviction, because its client is known and wanted. */
  keep(socket: Socket): void {
    this.#waiting.delete(this.#below.get(socket) ?? socket);
  }

  /**
   * Records that the request for which `keep` was called has been answered. The connection moves to
   * the end of the eviction queue.
   */
  answered(socket: Socket): void {
    this.#waiting.delete(this.#below.get(socket) ?? socket);
    this.#wait(socket);
  }

  /**
   * Starts draining, so that each connection closes after its current request. A connection that
   * has already been served closes immediately, unless its next request has started to arrive.
   */
  endIdle(): void {
    this.#isEnding = true;
    for (const [socket, heard] of this.#waiting) {
      if (heard > 0 && socket.bytesRead === heard) socket.destroy();
    }
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #wait(socket: Socket): void {
    const below = this.#below.get(socket) ?? socket;
    if (!this.#sockets.has(below)) return;
    if (this.#isEnding) socket.destroySoon();
    else this.#waiting.set(below, below.bytesRead);
  }
}

/** The key includes both endpoints, because a client may connect from one port to two of ours. */
function endsOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return [localAddress, localPort, remoteAddress, remotePort].join(' ');
}
