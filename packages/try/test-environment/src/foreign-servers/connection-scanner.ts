// Scans the kernel's socket table for new connections to foreign servers, which are the user's own servers. For
// an open connection, the owning process can be found. A closed connection stays in the table for a minute,
// unless it was reset, but no longer has an owner.
import { systemClock } from '@corral/kit';
import type { SocketAddress, TcpSocket } from '@corral/kit';
import type { ForeignServer, ForeignServers } from './foreign-servers.js';
import { formatAddress, isLocal, mapOwnSockets } from './sockets.js';

type Connection = {
  readonly server: ForeignServer;
  /**
   * The PID of the test run's process that connected. Undefined if the connection closed before its owner was
   * found.
   */
  readonly pid: number | undefined;
};

type TableEntry = {
  /** The addresses of both ends. */
  readonly key: string;
  readonly server: ForeignServer;
  /** The ID of the client's socket. Undefined if it is closed. */
  readonly id: string | undefined;
};

/**
 * How long to remember a connection after it was last in the socket table. A read of the table can skip an
 * entry while other entries change, so a connection that is absent once may still exist.
 */
const retentionMs = 5_000;

export class ConnectionScanner {
  readonly #servers: ForeignServers;
  /** When each connection was last in the table. */
  readonly #lastSeenAt = new Map<string, number>();

  constructor(servers: ForeignServers) {
    this.#servers = servers;
  }

  /**
   * Returns the connections that are new since the last scan, except for those of unrelated programs.
   * `listHelperPids` returns additional processes that count as part of the test runs, such as build daemons.
   */
  scan(listHelperPids: () => readonly number[]): readonly Connection[] {
    if (this.#servers.list().length === 0) return [];
    const sockets = this.#servers.listSockets();
    const newConnections = this.#selectNew(this.#findConnections(sockets));
    this.#servers.forgetClosed(sockets);
    if (newConnections.length === 0) return [];
    // If a connection looks closed, read the table again. A read during a connect() can show only the server's
    // end, which looks the same as a closed connection.
    const rescannedConnections = newConnections.some(({ id }) => id === undefined)
      ? this.#findConnections(this.#servers.listSockets())
      : undefined;
    const ownSockets = mapOwnSockets(listHelperPids());
    // A socket that is not in `ownSockets` may just have closed during that lookup. Attribute it to another
    // program only if it is still open now.
    const openIds = new Set(this.#servers.listSockets().flatMap(({ id }) => id ?? []));
    return newConnections.flatMap(({ key, server, id = rescannedConnections?.get(key)?.id }) => {
      const pid = ownSockets.get(id);
      return pid === undefined && openIds.has(id ?? '') ? [] : { server, pid };
    });
  }

  #findConnections(sockets: readonly TcpSocket[]): ReadonlyMap<string, TableEntry> {
    const connections = new Map<string, TableEntry>();
    const add = (client: SocketAddress, target: SocketAddress, id: string | undefined): void => {
      const server = this.#servers.find(target);
      if (server === undefined || !isLocal(client.host)) return;
      const key = `${formatAddress(client)} ${formatAddress(target)}`;
      connections.set(key, { key, server, id: id ?? connections.get(key)?.id });
    };
    for (const { local, remote, id } of sockets.filter(({ isListening }) => !isListening)) {
      add(local, remote, id);
      // Also treat the socket as the server's end of a connection. If a local server closes the connection first,
      // only its end stays in the table.
      add(remote, local, undefined);
    }
    return connections;
  }

  #selectNew(connections: ReadonlyMap<string, TableEntry>): readonly TableEntry[] {
    const now = systemClock.now();
    const newConnections = [...connections.values()].filter(
      ({ key }) => !this.#lastSeenAt.has(key),
    );
    for (const key of connections.keys()) this.#lastSeenAt.set(key, now);
    for (const [key, seenAt] of this.#lastSeenAt)
      if (now - seenAt > retentionMs) this.#lastSeenAt.delete(key);
    return newConnections;
  }
}
