// Gives each process its own block of ports on 127.0.0.1. A process reserves a block by listening
// on the block's last port. Other processes then avoid the whole block, even the ports that are not
// bound.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { systemErrorCode } from '../errors/errors.js';
import { findWildcardConflict } from './wildcard-conflict.js';

const [blockCount, portsPerBlock] = [100, 100] as const;
/** The number of usable ports in a block. */
export const blockPortsMax = portsPerBlock - 1;
/** `fetch` and browsers refuse to connect to this port. All other ports that they refuse are below 7000. */
const refusedPort = 10_080;

/**
 * Reserves a block at or above `firstPort` and returns its first port. If no block is free, shares
 * another process's block.
 */
export async function reservePortBlock(firstPort: number, seed: number): Promise<number> {
  const starts = Array.from(
    { length: blockCount },
    (_, i) => firstPort + ((seed + i) % blockCount) * portsPerBlock,
  ).filter((start) => refusedPort < start || refusedPort >= start + blockPortsMax);
  for (const start of starts) {
    const port = start + blockPortsMax;
    if ((await findWildcardConflict(port)) !== undefined) continue;
    const server = createServer().unref();
    try {
      await once(server.listen({ host: '127.0.0.1', port }), 'listening');
      return start;
    } catch (error) {
      if (systemErrorCode(error) !== 'EADDRINUSE') throw error;
    }
  }
  return starts[0] ?? firstPort;
}
