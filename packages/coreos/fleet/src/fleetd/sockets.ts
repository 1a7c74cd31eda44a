// The sockets on which fleetd serves its clients. These are passed by systemd or, on nodes without
// systemd, named in a setting.
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { errorMessage, makeDirs } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import type { Environment } from './settings.js';
import { withBrowserGuard } from './browser-guard.js';

export type ListenAddress =
  | { readonly fd: number }
  | { readonly path: string }
  | { readonly host: string; readonly port: number };

/** Returns the sockets that systemd passed to this process. (sd_listen_fds(3)) */
export function inheritedSockets(environment: Environment, pid: number): readonly ListenAddress[] {
  if (environment['LISTEN_PID'] !== String(pid)) return [];
  const count = Number(environment['LISTEN_FDS'] ?? 0);
  return Array.from({ length: Number.isInteger(count) ? count : 0 }, (_, i) => ({ fd: 3 + i }));
}

/** Listens on all addresses. Rejects with FleetError E_FLEETD_CONFIG if one is in use. */
export async function serve(
  handler: RequestListener,
  addresses: readonly ListenAddress[],
): Promise<readonly Server[]> {
  const servers: Server[] = [];
  try {
    for (const listenAddress of addresses) servers.push(await listen(handler, listenAddress));
  } catch (error) {
    for (const server of servers) server.close();
    throw error;
  }
  return servers;
}

async function listen(handler: RequestListener, listenAddress: ListenAddress): Promise<Server> {
  const server = createServer();
  try {
    if ('path' in listenAddress) await removeStaleSocket(listenAddress.path);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      // Make the socket world-accessible, like CoreOS's fleet.socket. The directory's permissions
      // control who can connect.
      server.listen({ ...listenAddress, readableAll: true, writableAll: true }, resolve);
    });
    const address = server.address();
    // Only TCP needs the browser guard, because web pages cannot reach a Unix socket. For a Unix
    // socket, `address` is a string, or null if the socket was inherited.
    const isTcp = address !== null && typeof address === 'object';
    return server.on('request', isTcp ? withBrowserGuard(handler) : handler);
  } catch (error) {
    const description =
      'fd' in listenAddress
        ? `descriptor ${listenAddress.fd}`
        : Object.values(listenAddress).join(':');
    const message = `cannot listen on ${description}: ${errorMessage(error)}`;
    throw new FleetError('E_FLEETD_CONFIG', message, { cause: error });
  }
}

/**
 * Removes a socket file left behind by a killed daemon, which would prevent listening on that path.
 * Throws if another program is still listening there.
 */
async function removeStaleSocket(path: string): Promise<void> {
  makeDirs(dirname(path));
  const isInUse = await new Promise<boolean>((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
  if (isInUse) throw new Error('another program is listening there');
  rmSync(path, { force: true });
}
