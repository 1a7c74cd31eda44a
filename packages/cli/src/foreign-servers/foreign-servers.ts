// Tracks which of the user's own servers exist, and which addresses lead to them. It never connects to them.
import type { Remedy } from '@corral/kit';
import { formatAddress, isLocal, isWildcard, listSockets, mapOwnSockets } from './sockets.js';
import type { Address, TcpSocket } from './sockets.js';

/**
 * A place where tests may find a server that is not Corral's. A local host stands for every address of this
 * machine, and counts only while another program listens on the port.
 */
export type ForeignServer = Address & {
  /** A noun phrase for messages, such as `your own etcd`. */
  readonly name: string;
  /** How to keep the tests away from the server. */
  readonly remedies: readonly Remedy[];
  /** Whether a search uses one job by default while the server exists, so that only one run can reach it. */
  readonly needsSerialRuns?: boolean;
};

/** The nodes of Corral's clusters use 127.2.0.0 and above. No test has such an address built in. */
const nodeHostPattern = /^127\.(?![01]\.)/;

export class ForeignServers {
  readonly ports: readonly number[];
  readonly #local: readonly ForeignServer[];
  readonly #remote: readonly ForeignServer[];
  #listeners: readonly TcpSocket[] = [];

  constructor(servers: readonly ForeignServer[]) {
    this.ports = [...new Set(servers.map(({ port }) => port))];
    this.#local = servers.filter(({ host }) => isLocal(host));
    this.#remote = servers.filter(({ host }) => !isLocal(host));
  }

  /** The servers that exist, each with the address at which it listens. */
  list(): readonly ForeignServer[] {
    const local = this.#listeners.flatMap(({ local: address }) =>
      this.#local
        .filter(({ port }) => port === address.port)
        .map((server) => ({ ...server, ...address })),
    );
    const servers = [...local, ...this.#remote];
    return [...new Map(servers.map((server) => [formatAddress(server), server])).values()];
  }

  /** Returns the server that a connection to this address reaches. */
  find({ host, port }: Address): ForeignServer | undefined {
    // Linux treats a connection to a wildcard address as one to the loopback address.
    const target = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
    return this.list().find(
      (server) =>
        server.port === port &&
        (isWildcard(server.host) ? isLocal(target) : server.host === target),
    );
  }

  /** Looks for servers that have started or stopped. The listeners of Corral and of the tests do not count. */
  refresh(): void {
    if (this.#local.length === 0) return;
    const listeners = listSockets(this.ports).filter(
      ({ isListening, local }) => isListening && !nodeHostPattern.test(local.host),
    );
    this.forgetClosed(listeners);
    const added = listeners.filter(({ inode }) =>
      this.#listeners.every((known) => known.inode !== inode),
    );
    if (added.length === 0) return;
    const ownSockets = mapOwnSockets();
    const foreign = added.filter(({ inode }) => !ownSockets.has(inode));
    if (foreign.length === 0) return;
    this.#listeners = [...this.#listeners, ...foreign];
    // A test's listener that was closed during the lookup has no holder either.
    this.forgetClosed(listSockets(this.ports));
  }

  forgetClosed(sockets: readonly TcpSocket[]): void {
    const inodes = new Set(sockets.map(({ inode }) => inode));
    this.#listeners = this.#listeners.filter(({ inode }) => inodes.has(inode));
  }
}
