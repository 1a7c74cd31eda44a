// Allocates ports that nothing else takes while a proxy has temporarily closed them.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { blockPortsMax, reservePortBlock } from '@corral/kit';

/** Below the ports that clusters pick long before they bind them (20000 and up), and below the ephemeral range. */
const firstPort = 10_000;

let allocatedCount = 0;
let reservedBlock: Promise<number> | undefined;

export async function nextPort(): Promise<number> {
  const first = await (reservedBlock ??= reservePortBlock(firstPort, process.pid));
  return first + (allocatedCount++ % blockPortsMax);
}

/** Returns the next port of the reserved block that is not in use. */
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
