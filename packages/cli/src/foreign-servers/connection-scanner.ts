// Finds new connections to foreign servers in the kernel's socket table. An open connection shows who holds it. A
// closed one stays in the table for a minute without its holder, unless it was reset.
import { systemClock } from '@corral/kit';
import type { ForeignServer, ForeignServers } from './foreign-servers.js';
import { formatAddress, isLocal, listSockets, mapOwnSockets } from './sockets.js';
import type { Address, TcpSocket } from './sockets.js';

export type Connection = {
  readonly server: ForeignServer;
  /** The process of a run that connected. Undefined if the connection was closed before its holder was known. */
  readonly pid: number | undefined;
};

/** A read of the table can skip an entry while others change, so one absence does not prove that it is gone. */
const retentionMs = 5_000;

export class ConnectionScanner {
  readonly #servers: ForeignServers;
  /** When each connection was last in the table. */
  readonly #seenAt = new Map<string, number>();

  constructor(servers: ForeignServers) {
    this.#servers = servers;
  }

  /** Returns the connections that are new since the last scan, except for those that other programs hold. */
  scan(): readonly Connection[] {
    if (this.#servers.list().length === 0) return [];
    const sockets = listSockets(this.#servers.ports);
    const added = this.#selectNew(sockets);
    this.#servers.forgetClosed(sockets);
    if (added.length === 0) return [];
    const ownSockets = mapOwnSockets();
    // A socket belongs to another program only if it was open during the whole lookup.
    const openInodes = new Set(
      listSockets(this.#servers.ports).flatMap(({ inode }) => inode ?? []),
    );
    return added.flatMap(({ server, inode }) => {
      const pid = ownSockets.get(inode);
      return pid === undefined && openInodes.has(inode ?? '') ? [] : { server, pid };
    });
  }

  #selectNew(
    sockets: readonly TcpSocket[],
  ): readonly { readonly server: ForeignServer; readonly inode: string | undefined }[] {
    const now = systemClock.now();
    const connections = new Map<string, { server: ForeignServer; inode: string | undefined }>();
    const add = (client: Address, target: Address, inode: string | undefined): void => {
      const server = this.#servers.find(target);
      if (server === undefined || !isLocal(client.host)) return;
      const key = `${formatAddress(client)} ${formatAddress(target)}`;
      connections.set(key, { server, inode: inode ?? connections.get(key)?.inode });
    };
    for (const { local, remote, inode } of sockets.filter(({ isListening }) => !isListening)) {
      add(local, remote, inode);
      // If a local server closes the connection first, only its end stays in the table.
      add(remote, local, undefined);
    }
    const added = [...connections].filter(([key]) => !this.#seenAt.has(key));
    for (const key of connections.keys()) this.#seenAt.set(key, now);
    for (const [key, seenAt] of this.#seenAt)
      if (now - seenAt > retentionMs) this.#seenAt.delete(key);
    return added.map(([, connection]) => connection);
  }
}
