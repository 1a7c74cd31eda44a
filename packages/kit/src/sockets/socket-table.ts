// Lists this machine's TCP sockets, and the sockets that a process holds. Both come from Linux's /proc (see proc(5)),
// and are empty without it.
import { readFileSync, readlinkSync } from 'node:fs';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { listDirOrEmpty } from '../files/list-dir.js';
import { normalizeHost } from './addresses.js';
import type { SocketAddress } from './addresses.js';

export type TcpSocket = {
  readonly local: SocketAddress;
  readonly remote: SocketAddress;
  readonly isListening: boolean;
  /** The socket's inode on Linux. Undefined if no process holds the socket, as in the state TIME_WAIT. */
  readonly id: string | undefined;
};

export type TcpSocketFilter = {
  /** Selects the sockets that have one of these ports at either end. */
  readonly ports?: readonly number[];
  readonly onlyListening?: boolean;
};

const listenState = '0A';

/** Each of the kernel's two tables takes milliseconds to read, so a caller that stops early may save one. */
export function* listTcpSockets({ ports, onlyListening }: TcpSocketFilter): Generator<TcpSocket> {
  const suffixes = ports?.map((port) => `:${port.toString(16).toUpperCase().padStart(4, '0')} `);
  // Java uses IPv6 sockets even for IPv4 connections.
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
export function listSocketIds(pid: number): readonly string[] {
  return listDirOrEmpty(`/proc/${pid}/fd`).flatMap((fd) => {
    const link = tryOrUndefined(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '';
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
