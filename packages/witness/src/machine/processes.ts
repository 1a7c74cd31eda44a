// Which process of this machine a connection belongs to, and who has started it, as Linux tells in /proc.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { readable } from './readable.js';

export type Process = { readonly pid: number; readonly words: readonly string[] };

/** The two ports of a connection on this machine. */
export type Ports = { readonly client: number; readonly ours: number };

/** That of the client, then its parents. Empty where the system does not tell. */
export function processesBehind(ports: Ports): readonly Process[] {
  const socket = socketAt(ports);
  const pid = socket === undefined ? undefined : ownerOf(socket);
  const found: Process[] = [];
  for (let next = pid; next !== undefined && next > 0; next = parentOf(next)) {
    const words = readable(() => readFileSync(`/proc/${next}/cmdline`, 'utf8').split('\0'));
    if (words !== undefined) found.push({ pid: next, words: words.slice(0, -1) });
  }
  return found;
}

/** `socket:[4711]`, as the descriptors of its process have it. */
function socketAt({ client, ours }: Ports): string | undefined {
  const [local, remote] = [client, ours].map((port) => {
    return `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  }) as [string, string];
  for (const { from, to, link } of sockets()) {
    if (from.endsWith(local) && to.endsWith(remote)) return link;
  }
  return undefined;
}

/** The ports at which a process listens, without those of the range that the system chooses from. */
export function fixedPortsOf(pid: number): readonly number[] {
  const range = readable(() => readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'latin1'));
  const [least = 32_768, most = 60_999] = range?.trim().split(/\s+/).map(Number) ?? [];
  const own = new Set(linksOf(pid));
  return [...sockets()]
    .filter(({ isListening, link }) => isListening && own.has(link))
    .map(({ from }) => parseInt(from.slice(from.lastIndexOf(':') + 1), 16))
    .filter((port) => port < least || port > most);
}

/** Addresses are hexadecimal. */
function* sockets(): Generator<{ from: string; to: string; link: string; isListening: boolean }> {
  // Clients in Java use sockets of IPv6 for both.
  for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const [, ...lines] = readable(() => readFileSync(file, 'latin1').split('\n')) ?? [];
    for (const line of lines) {
      const [, from = '', to = '', state, , , , , , inode = '0'] = line.trim().split(/\s+/);
      if (inode !== '0') yield { from, to, link: `socket:[${inode}]`, isListening: state === '0A' };
    }
  }
}

function linksOf(pid: number): readonly (string | undefined)[] {
  const descriptors = readable(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.map((one) => readable(() => readlinkSync(`/proc/${pid}/fd/${one}`)));
}

function ownerOf(socket: string): number | undefined {
  const pids = readable(() => readdirSync('/proc')) ?? [];
  // The newest ones are those of the command.
  const newest = pids
    .map(Number)
    .filter(Number.isInteger)
    .toSorted((a, b) => b - a);
  return newest.find((pid) => linksOf(pid).includes(socket));
}

export function parentOf(pid: number): number | undefined {
  return statOf(pid, 1);
}

/** The process that leads its session. */
export function sessionOf(pid: number): number | undefined {
  return statOf(pid, 3);
}

function statOf(pid: number, field: number): number | undefined {
  const stat = readable(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
  // The name before them is in brackets, and may have any characters.
  return stat === undefined
    ? undefined
    : Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[field]);
}
