// The TCP sockets of a system without /proc. lsof shows who holds a socket. netstat also shows the sockets of other
// users, and connections that were closed a moment ago. A socket's ID consists of what both print alike.
import { errorMessage } from '../errors/errors.js';
import { isWildcardHost, normalizeHost } from './addresses.js';
import type { SocketAddress } from './addresses.js';
import { runLsof } from './lsof.js';
import type { OpenFile } from './lsof.js';
import type { SocketTable, TcpSocket, TcpSocketFilter } from './operating-system.js';
import { runSystemTool } from './system-tool.js';

/** In any other state, the process may have closed the socket. */
const heldStates = ['LISTEN', 'SYN_SENT', 'ESTABLISHED', 'CLOSE_WAIT'];

export const portableSockets: SocketTable = {
  list({ ports, onlyListening = false, onIncomplete }) {
    return readTable(onIncomplete).filter(
      ({ local, remote, isListening }) =>
        (isListening || !onlyListening) &&
        (ports?.some((port) => port === local.port || port === remote.port) ?? true),
    );
  },
  mapOwners(pids) {
    const files = pids.length === 0 ? [] : runLsof(['-a', '-iTCP', '-p', pids.join(',')]);
    return new Map(files.map((file) => [toTcpSocket(file).id, file.pid]));
  },
  findOwner: (port, matches) =>
    runLsof([`-iTCP:${port}`]).findLast((file) => {
      const socket = toTcpSocket(file);
      return socket.local.port === port && matches(socket);
    })?.pid,
  // The dynamic ports of RFC 6335, which are the default on macOS.
  readEphemeralPorts: () => [49_152, 65_535],
};

/** Falls back to lsof, because netstat may be missing, or lack the permission to read the table. */
function readTable(onIncomplete: TcpSocketFilter['onIncomplete']): readonly TcpSocket[] {
  let failure: string | undefined;
  try {
    // Addresses are truncated without -l on macOS, and without -W on Linux.
    const table = parseNetstat(runSystemTool('netstat', ['-anlW']));
    if (table.length > 0) return table;
  } catch (error) {
    failure = errorMessage(error);
  }
  const sockets = runLsof(['-iTCP']).map(toTcpSocket);
  if (sockets.length > 0) failure ??= 'netstat shows no TCP sockets';
  if (failure !== undefined) onIncomplete?.(failure);
  return sockets;
}

export function parseNetstat(output: string): readonly TcpSocket[] {
  return output.split('\n').flatMap((line) => {
    const [protocol = '', , , local = '', remote = '', state = ''] = line.split(/\s+/);
    if (!protocol.startsWith('tcp')) return [];
    const socket = parseSocket(protocol, local, remote);
    const id = heldStates.includes(state) ? socket.id : undefined;
    return { ...socket, isListening: state === 'LISTEN', id };
  });
}

export function toTcpSocket({ type, name }: OpenFile): TcpSocket & { readonly id: string } {
  const [local = '', remote = '*:*'] = name.split('->');
  return parseSocket(type, local, remote);
}

function parseSocket(
  family: string,
  localText: string,
  remoteText: string,
): TcpSocket & { readonly id: string } {
  const local = parseAddress(family, localText);
  const remote = parseAddress(family, remoteText);
  const isListening = remote.port === 0;
  // Build an ID that is the same for netstat and lsof: use `*` for any wildcard host, and only the ports for a
  // connection. The tools may disagree on the family of a dual-stack socket, and on the scope of an IPv6
  // address.
  const host = isWildcardHost(local.host) ? '*' : local.host;
  const id = isListening ? `${host}:${local.port}` : `${local.port}->${remote.port}`;
  return { local, remote, isListening, id };
}

/** The netstat of macOS writes a dot before the port. */
function parseAddress(family: string, text: string): SocketAddress {
  const [, host = '*', port = '*'] = /^\[?(.*?)\]?[.:](\d+|\*)$/.exec(text) ?? [];
  const wildcard = family.endsWith('6') ? '::' : '0.0.0.0';
  return {
    host: host === '*' ? wildcard : normalizeHost(host),
    port: port === '*' ? 0 : Number(port),
  };
}
