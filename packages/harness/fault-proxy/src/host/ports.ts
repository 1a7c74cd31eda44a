// Allocates ports from a reserved block, so that no other process takes a port while a proxy has
// temporarily closed it.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { blockPortsMax, reservePortBlock, findWildcardConflict } from '@corral/kit';

/**
 * The start of the proxy's port range. It is below the ephemeral range, and below the range for
 * clusters (20000 and up), which pick their ports long before binding them.
 */
const firstPort = 10_000;

let allocatedCount = 0;
let reservedBlock: Promise<number> | undefined;

export async function nextPort(): Promise<number> {
  const first = await (reservedBlock ??= reservePortBlock(firstPort, process.pid));
  for (let attempt = 1; ; attempt += 1) {
    const port = first + (allocatedCount++ % blockPortsMax);
    const conflict = await findWildcardConflict(port);
    if (conflict === undefined) return port;
    if (attempt === blockPortsMax) throw conflict;
  }
}

export async function findFreePort(): Promise<number> {
  for (let attempt = 1; ; attempt += 1) {
    const port = await nextPort();
    const server = createServer();
    try {
      await once(server.listen({ host: '127.0.0.1', port }), 'listening');
      await once(server.close(), 'close');
      return port;
    } catch (error) {
      if (attempt === blockPortsMax) throw error;
    }
  }
}
