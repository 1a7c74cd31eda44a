// Keeps Corral from taking connections away from other programs. On macOS and the BSDs, Node can
// bind a port on 127.0.0.1 although another program listens on it at the wildcard address, and then
// receives that program's local connections. Linux rejects such a bind.
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { runAfterIo } from '../seams/clock.js';
import { isWildcardHost } from '../system/addresses.js';
import type { SocketAddress } from '../system/addresses.js';
import { currentSystem } from '../system/current-system.js';
import { Listener } from './listener.js';

/** The checks within one iteration of the event loop share one reading of the socket table. */
let reading: { readonly listeners: readonly SocketAddress[] | undefined } | undefined;

/**
 * Returns the EADDRINUSE error that Linux would report for a loopback bind, if a program listens on
 * `port` at a wildcard address. Checks nothing on Linux. Never connects to the port.
 */
export async function findWildcardConflict(
  port: number,
  platform: string = process.platform,
): Promise<Error | undefined> {
  if (platform === 'linux') return undefined;
  if (reading === undefined) {
    reading = { listeners: tryOrUndefined(listWildcardListeners) };
    runAfterIo(() => (reading = undefined));
  }
  if (reading.listeners === undefined) return tryWildcardBind(port);
  const address = reading.listeners.find((listener) => listener.port === port)?.host;
  if (address === undefined) return undefined;
  const message = `listen EADDRINUSE: address already in use ${address}:${port}`;
  return Object.assign(new Error(message), { code: 'EADDRINUSE', address, port });
}

/** Returns undefined if the table may lack the listeners of other users. */
function listWildcardListeners(): readonly SocketAddress[] | undefined {
  const problems: string[] = [];
  const onIncomplete = (reason: string): void => void problems.push(reason);
  const sockets = [...currentSystem().sockets.list({ onIncomplete })];
  if (problems.length > 0 || sockets.length === 0) return undefined;
  return sockets
    .filter(({ isListening, local }) => isListening && isWildcardHost(local.host))
    .map(({ local }) => local);
}

/** This is the last resort, because a wildcard listener may make the firewall of macOS ask for permission. */
async function tryWildcardBind(port: number): Promise<Error | undefined> {
  for (const host of ['0.0.0.0', '::']) {
    try {
      (await Listener.open([{ host, port, isOptional: true }])).close();
    } catch (error) {
      if (error instanceof Error && systemErrorCode(error) === 'EADDRINUSE') return error;
    }
  }
  return undefined;
}
