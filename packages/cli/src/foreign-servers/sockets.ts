// Reads this machine's TCP sockets from Linux's /proc (see proc(5)), which needs no privileges.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { RunProcesses, identifyProcess } from '@corral/kit';

/** `host` is an IP address in the form that `normalizeHost` returns. */
export type Address = { readonly host: string; readonly port: number };

export type TcpSocket = {
  readonly local: Address;
  readonly remote: Address;
  readonly isListening: boolean;
  /** Undefined if no process holds the socket, as in the state TIME_WAIT. */
  readonly inode: string | undefined;
};

const listenState = '0A';

/** Lists the sockets that have one of the ports at either end. */
export function listSockets(ports: readonly number[]): readonly TcpSocket[] {
  const lines = ['tcp', 'tcp6'].flatMap(
    (table) => tryRead(() => readFileSync(`/proc/net/${table}`, 'latin1').split('\n')) ?? [],
  );
  const suffixes = ports.map((port) => `:${port.toString(16).toUpperCase().padStart(4, '0')} `);
  return lines
    .filter((line) => suffixes.some((suffix) => line.includes(suffix)))
    .map((line) => {
      const [, local = '', remote = '', state, , , , , , inode] = line.trim().split(/\s+/);
      return {
        local: parseAddress(local),
        remote: parseAddress(remote),
        isListening: state === listenState,
        inode: inode === '0' ? undefined : inode,
      };
    });
}

/** Maps the inode of each socket that this process or one of its runs holds to the holder's PID. */
export function mapOwnSockets(): ReadonlyMap<string | undefined, number> {
  const self = identifyProcess(process.pid);
  const holders = new Map<string, number>();
  for (const { pid } of [self, ...RunProcesses.ownedBy(self).list()]) {
    for (const fd of tryRead(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const link = tryRead(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? '';
      const [, inode] = /^socket:\[(\d+)\]$/.exec(link) ?? [];
      if (inode !== undefined) holders.set(inode, pid);
    }
  }
  return holders;
}

/** Gives each IP address one spelling. An IPv4-mapped IPv6 address becomes an IPv4 address. */
export function normalizeHost(host: string): string {
  if (!isIPv6(host)) return host;
  const canonical = new URL(`http://[${host.replace(/%.*/, '')}]`).hostname.slice(1, -1);
  const groups = /^::ffff:(\w+):(\w+)$/.exec(canonical)?.slice(1);
  if (groups === undefined) return canonical;
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex').join('.');
}

export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

export function isLocal(host: string): boolean {
  if (host.startsWith('127.') || host === '::1' || isWildcard(host)) return true;
  const interfaces = Object.values(tryRead(networkInterfaces) ?? {}).flat();
  return interfaces.some((entry) => entry !== undefined && normalizeHost(entry.address) === host);
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The kernel prints an IP address as 32-bit words in the machine's byte order, which is little-endian. */
function parseAddress(text: string): Address {
  const [hex = '', port = ''] = text.split(':');
  const bytes = Buffer.from(hex, 'hex').swap32();
  const host =
    bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}\B/g, '$&:');
  return { host: normalizeHost(host), port: parseInt(port, 16) };
}

/** Returns undefined if the process has exited, or the system does not reveal the information. */
function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
