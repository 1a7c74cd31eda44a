// Unused ports, for tests of a server that is down and for programs that cannot listen on port 0.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { blockPortsMax, reservePortBlock } from '../net/port-block.js';

/**
 * The first port that tests may use. Test ports stay below the ephemeral range (32768 and up),
 * where the system could assign a port to another socket before the test binds it.
 */
const firstPort = 10_000;
let allocatedCount = 0;
let block: Promise<number> | undefined;

function getPortBlock(): Promise<number> {
  return (block ??= reservePortBlock(firstPort, process.pid));
}

/**
 * Returns a number from 0 to 99 that is unique among the test processes on this machine. Tests use
 * it to build addresses that do not collide.
 */
export async function uniqueProcessNumber(): Promise<number> {
  return ((await getPortBlock()) - firstPort) / (blockPortsMax + 1);
}

/** Returns `count` distinct ports that are currently unused on 127.0.0.1. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const blockStart = await getPortBlock();
  const ports: number[] = [];
  for (let attempts = 0; ports.length < count; attempts += 1) {
    if (attempts === blockPortsMax) throw new Error(`no ${count} ports are free`);
    const port = blockStart + (allocatedCount % blockPortsMax);
    allocatedCount += 1;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen({ host: '127.0.0.1', port }), 'listening');
  } catch {
    return false;
  }
  await once(server.close(), 'close');
  return true;
}

/** Returns a port that is currently unused on 127.0.0.1. */
export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(1);
  return port;
}

/** Returns a URL on which nothing listens, so that connections to it are refused. */
export async function connectionRefusedUrl(): Promise<string> {
  return `http://127.0.0.1:${await freePort()}`;
}
