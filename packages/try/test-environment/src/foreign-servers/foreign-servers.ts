// Tracks which of the user's own servers exist, and which addresses lead to them. It never connects to them.
import { isWildcardHost, listTcpSockets } from '@corral/kit';
import type { Remedy, SocketAddress, TcpSocket } from '@corral/kit';
import { formatAddress, isLocal, mapOwnSockets } from './sockets.js';

/**
 * An address at which tests may find a server that is not Corral's. If `host` is local, it stands for every
 * address of this machine, and the server is considered to exist only while another program listens on the
 * port.
 */
export type ForeignServer = SocketAddress & {
  /** A noun phrase for messages, such as `a cluster in ~/.kube/config`. */
  readonly name: string;
  /** How to keep the tests away from the server. */
  readonly remedies: readonly Remedy[];
};

export class ForeignServers {
  readonly #ports: readonly number[];
  readonly #localServers: readonly ForeignServer[];
  readonly #remoteServers: readonly ForeignServer[];
  #listeners: readonly TcpSocket[] = [];
  readonly #onIncomplete: ((reason: string) => void) | undefined;

  constructor(servers: readonly ForeignServer[], onIncomplete?: (reason: string) => void) {
    this.#onIncomplete = onIncomplete;
    this.#ports = [...new Set(servers.map(({ port }) => port))];
    this.#localServers = servers.filter(({ host }) => isLocal(host));
    this.#remoteServers = servers.filter(({ host }) => !isLocal(host));
  }

  /** The servers that exist, each with the address at which it listens. */
  list(): readonly ForeignServer[] {
    const local = this.#listeners.flatMap(({ local: address }) =>
      this.#localServers
        .filter(({ port }) => port === address.port)
        .map((server) => ({ ...server, ...address })),
    );
    const servers = [...local, ...this.#remoteServers];
    return [...new Map(servers.map((server) => [formatAddress(server), server])).values()];
  }

  /** Returns the server that a connection to this address reaches. */
  find({ host, port }: SocketAddress): ForeignServer | undefined {
    // Linux treats a connection to a wildcard address as one to the loopback address.
    const target = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
    return this.list().find(
      (server) =>
        server.port === port &&
        (isWildcardHost(server.host) ? isLocal(target) : server.host === target),
    );
  }

  /** Looks for servers that have started or stopped. The listeners of Corral and of the tests do not count. */
  refresh(): void {
    if (this.#localServers.length === 0) return;
    const listeners = this.listSockets().filter(({ isListening }) => isListening);
    this.forgetClosed(listeners);
    const newListeners = listeners.filter(({ id }) =>
      this.#listeners.every((known) => known.id !== id),
    );
    if (newListeners.length === 0) return;
    const ownSockets = mapOwnSockets();
    const foreignListeners = newListeners.filter(({ id }) => !ownSockets.has(id));
    if (foreignListeners.length === 0) return;
    this.#listeners = [...this.#listeners, ...foreignListeners];
    // If a test closed its listener during the lookup of the owners, that listener was just mistaken for a
    // foreign one. Remove it again.
    this.forgetClosed(this.listSockets());
  }

  /** Lists the TCP sockets whose local or remote port is the port of a possible foreign server. */
  listSockets(): readonly TcpSocket[] {
    return [...listTcpSockets({ ports: this.#ports, onIncomplete: this.#onIncomplete })];
  }

  forgetClosed(sockets: readonly TcpSocket[]): void {
    const ids = new Set(sockets.map(({ id }) => id));
    this.#listeners = this.#listeners.filter(({ id }) => ids.has(id));
  }
}
