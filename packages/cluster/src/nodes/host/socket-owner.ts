// Finds listening sockets and the processes that own them, using /proc. Only root can see the
// sockets of other users' processes.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

export type SocketOwner = { readonly pid: number; readonly name: string };

export function findSocketOwner(inodes: ReadonlySet<string>): SocketOwner | undefined {
  if (inodes.size === 0) return undefined;
  for (const pid of tryOrUndefined(() => readdirSync('/proc')) ?? []) {
    if (!/^\d+$/.test(pid)) continue;
    for (const fd of tryOrUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const link = tryOrUndefined(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '';
      const inode = /^socket:\[(\d+)\]$/.exec(link)?.[1];
      if (inode === undefined || !inodes.has(inode)) continue;
      const name = tryOrUndefined(() => readFileSync(`/proc/${pid}/comm`, 'utf8').trim()) ?? '?';
      return { pid: Number(pid), name };
    }
  }
  return undefined;
}

/** Returns the inodes of the sockets that listen on `port` at `host` or at the wildcard address. */
export function findListeningInodes(host: string, port: number): ReadonlySet<string> {
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0');
  const inodes = new Set<string>();
  const addressPatterns = [/^0+$/, new RegExp(`^(0{16}FFFF0000)?${toProcAddress(host)}$`)];
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    for (const line of tryOrUndefined(() => readFileSync(table, 'utf8').split('\n')) ?? []) {
      const fields = line.trim().split(/\s+/);
      const [address = '', localPort] = (fields[1] ?? '').split(':');
      if (localPort !== hexPort || fields[3] !== '0A') continue;
      if (addressPatterns.some((pattern) => pattern.test(address))) inodes.add(fields[9] ?? '');
    }
  }
  return inodes;
}

/** Formats an IPv4 address as in /proc/net/tcp, in hex with the bytes reversed. (proc(5)) */
function toProcAddress(host: string): string {
  const bytes = host.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return bytes.reverse().join('').toUpperCase();
}

export function tryOrUndefined<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}
