// Binds the listeners for peer connections. They are bound early in startup, and served once the
// member is ready.
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { TlsFiles } from '@corral/kit';
import type { ListenAddress } from '@corral/server-kit';

/**
 * Binds the peer addresses, using `tls` for the secure ones, but does not serve them yet. Rejects
 * with Node's error if an address cannot be bound.
 */
export async function bindPeerListeners(
  addresses: readonly ListenAddress[],
  tls?: TlsFiles,
): Promise<Server[]> {
  const servers: Server[] = [];
  try {
    for (const { host, port, secure } of addresses) {
      const server = secure ? createSecureServer(tls) : createServer();
      servers.push(server);
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject);
        server.listen({ host, port }, () => {
          server.off('error', reject);
          resolve();
        });
      });
    }
    return servers;
  } catch (error) {
    for (const server of servers) server.close();
    throw error;
  }
}

function createSecureServer(tls: TlsFiles | undefined): Server {
  if (tls === undefined) throw new Error('an https address needs certificates');
  const server = createTlsServer(tls.serverOptions());
  tls.follow(server);
  return server;
}

/** Returns the address that a listener is bound to, including a port that the system chose. */
export function boundAddress(server: Server): ListenAddress {
  const { address, port } = server.address() as AddressInfo;
  return { host: address, port, secure: 'setSecureContext' in server };
}
