// Finds the process that owns a local connection, and its ancestors, by reading Linux's /proc.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { tryRead } from './try-read.js';

export type ProcessInfo = { readonly pid: number; readonly args: readonly string[] };

/** The two ports of a connection within the host. */
export type ConnectionPorts = { readonly client: number; readonly proxy: number };

/** Returns the client's process, followed by its ancestors. Empty if the operating system does not reveal them. */
export function findProcessChain(ports: ConnectionPorts): readonly ProcessInfo[] {
  const socket = findSocketLink(ports);
  const pid = socket === undefined ? undefined : findSocketOwner(socket);
  const chain: ProcessInfo[] = [];
  for (let next = pid; next !== undefined && next > 0; next = getParentPid(next)) {
    const args = tryRead(() => readFileSync(`/proc/${next}/cmdline`, 'utf8').split('\0'));
    if (args !== undefined) chain.push({ pid: next, args: args.slice(0, -1) });
  }
  return chain;
}

/** Returns the client socket's link target in /proc/PID/fd, such as `socket:[4711]`. */
function findSocketLink({ client, proxy }: ConnectionPorts): string | undefined {
  const [local, remote] = [client, proxy].map((port) => {
    return `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  }) as [string, string];
  for (const { localAddress, remoteAddress, link } of listSockets()) {
    if (localAddress.endsWith(local) && remoteAddress.endsWith(remote)) return link;
  }
  return undefined;
}

/** Returns the ports that a process listens on, except for those in the ephemeral range. */
export function findFixedPorts(pid: number): readonly number[] {
  const range = tryRead(() => readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'latin1'));
  const [ephemeralMin = 32_768, ephemeralMax = 60_999] =
    range?.trim().split(/\s+/).map(Number) ?? [];
  const processLinks = new Set(readDescriptorLinks(pid));
  return [...listSockets()]
    .filter(({ isListening, link }) => isListening && processLinks.has(link))
    .map(({ localAddress }) => parseInt(localAddress.slice(localAddress.lastIndexOf(':') + 1), 16))
    .filter((port) => port < ephemeralMin || port > ephemeralMax);
}

/** Addresses are hexadecimal. */
function* listSockets(): Generator<{
  localAddress: string;
  remoteAddress: string;
  link: string;
  isListening: boolean;
}> {
  // Java clients use IPv6 sockets even for IPv4 connections.
  for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const [, ...lines] = tryRead(() => readFileSync(file, 'latin1').split('\n')) ?? [];
    for (const line of lines) {
      const [, localAddress = '', remoteAddress = '', state, , , , , , inode = '0'] = line
        .trim()
        .split(/\s+/);
      if (inode !== '0')
        yield {
          localAddress,
          remoteAddress,
          link: `socket:[${inode}]`,
          isListening: state === '0A',
        };
    }
  }
}

function readDescriptorLinks(pid: number): readonly (string | undefined)[] {
  const descriptors = tryRead(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.map((fd) => tryRead(() => readlinkSync(`/proc/${pid}/fd/${fd}`)));
}

function findSocketOwner(socket: string): number | undefined {
  const pids = tryRead(() => readdirSync('/proc')) ?? [];
  // Search the highest PIDs first, because the test command's processes were started most recently.
  const newestFirst = pids
    .map(Number)
    .filter(Number.isInteger)
    .toSorted((a, b) => b - a);
  return newestFirst.find((pid) => readDescriptorLinks(pid).includes(socket));
}

export function getParentPid(pid: number): number | undefined {
  return readStatField(pid, 1);
}

/** Returns the PID of the process's session leader. */
export function getSessionId(pid: number): number | undefined {
  return readStatField(pid, 3);
}

function readStatField(pid: number, field: number): number | undefined {
  const stat = tryRead(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
  // The fields follow the command name, which is in parentheses and may contain any character.
  return stat === undefined
    ? undefined
    : Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[field]);
}
