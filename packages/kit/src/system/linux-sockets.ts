// The TCP sockets of Linux and the processes that hold them, from /proc (see proc(5)). A socket's ID is its inode.
import { readFileSync, readlinkSync } from 'node:fs';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { normalizeHost } from './addresses.js';
import type { SocketAddress } from './addresses.js';
import type { SocketTable, TcpSocket, TcpSocketFilter } from './operating-system.js';
import { listFdPaths, listPids } from './procfs.js';

const listenState = '0A';

export const linuxSockets: SocketTable = {
  list: listTcpSockets,
  mapOwners: (pids) => new Map(pids.flatMap((pid) => listSocketIds(pid).map((id) => [id, pid]))),
  findOwner(port, matches) {
    for (const socket of listTcpSockets({ ports: [port] })) {
      if (socket.id === undefined || socket.local.port !== port || !matches(socket)) continue;
      const pid = findInodeOwner(socket.id, !socket.isListening);
      if (pid !== undefined) return pid;
    }
    return undefined;
  },
  readEphemeralPorts() {
    const range = tryOrUndefined(() =>
      readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'latin1'),
    );
    const [first = 32_768, last = 60_999] = range?.trim().split(/\s+/).map(Number) ?? [];
    return [first, last];
  },
};

/** A client is usually a recent process, while a listener belongs to the oldest process that shares it. */
export function findInodeOwner(inode: string, isClient = false): number | undefined {
  const pids = (tryOrUndefined(listPids) ?? []).toSorted((a, b) => (isClient ? b - a : a - b));
  return pids.find((pid) => listSocketIds(pid).includes(inode));
}

/** Each of the kernel's two tables takes milliseconds to read, so a caller that stops early may save one. */
function* listTcpSockets({ ports, onlyListening }: TcpSocketFilter): Generator<TcpSocket> {
  const suffixes = ports?.map((port) => `:${port.toString(16).toUpperCase().padStart(4, '0')} `);
  // Read the IPv6 table too, because Java uses IPv6 sockets even for IPv4 connections.
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const lines = tryOrUndefined(() => readFileSync(table, 'latin1').split('\n')) ?? [];
    for (const line of lines.slice(1, -1)) {
      if (suffixes?.some((suffix) => line.includes(suffix)) === false) continue;
      const [, local = '', remote = '', state, , , , , , inode] = line.trim().split(/\s+/);
      const isListening = state === listenState;
      if (onlyListening === true && !isListening) continue;
      const id = inode === '0' ? undefined : inode;
      yield { local: parseAddress(local), remote: parseAddress(remote), isListening, id };
    }
  }
}

/** Returns the IDs of a process's sockets of any protocol. Only root can see those of other users' processes. */
function listSocketIds(pid: number): readonly string[] {
  return listFdPaths(pid).flatMap((path) => {
    const link = tryOrUndefined(() => readlinkSync(path)) ?? '';
    return /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? [];
  });
}

/** The kernel prints an IP address as 32-bit words in the machine's byte order, which is little-endian. */
function parseAddress(text: string): SocketAddress {
  const [hex = '', port = ''] = text.split(':');
  const bytes = Buffer.from(hex, 'hex').swap32();
  const host =
    bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}\B/g, '$&:');
  return { host: normalizeHost(host), port: parseInt(port, 16) };
}
