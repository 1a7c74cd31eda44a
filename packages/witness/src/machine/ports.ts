// Ports that nobody takes while a proxy is shut.
import { blockPortsMax, claimPortBlock } from '@corral/kit';

/** They lie below those that the system gives to connections (32768 and up). */
const firstPort = 20_000;

let given = 0;
let block: Promise<number> | undefined;

export async function nextPort(): Promise<number> {
  const first = await (block ??= claimPortBlock(firstPort, process.pid));
  return first + (given++ % blockPortsMax);
}
