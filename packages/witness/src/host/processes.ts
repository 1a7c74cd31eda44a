// Finds the process that owns a local connection, and its ancestors.
import { readFileSync } from 'node:fs';
import {
  describeProcess,
  listPids,
  listSocketIds,
  listTcpSockets,
  readProcessArgs,
  tryOrUndefined,
} from '@corral/kit';

export type ProcessInfo = { readonly pid: number; readonly args: readonly string[] };

/** The two ports of a connection within the host. */
export type ConnectionPorts = { readonly client: number; readonly proxy: number };

/** Returns the client's process, followed by its ancestors. Empty if the operating system does not reveal them. */
export function findProcessChain(ports: ConnectionPorts): readonly ProcessInfo[] {
  const socket = findClientSocket(ports);
  const pid = socket === undefined ? undefined : findSocketOwner(socket);
  const chain: ProcessInfo[] = [];
  for (let next = pid; next !== undefined && next > 0; next = getParentPid(next)) {
    const args = readProcessArgs(next);
    if (args !== undefined) chain.push({ pid: next, args });
  }
  return chain;
}

function findClientSocket({ client, proxy }: ConnectionPorts): string | undefined {
  for (const { local, remote, id } of listTcpSockets({ ports: [client] })) {
    if (id !== undefined && local.port === client && remote.port === proxy) return id;
  }
  return undefined;
}

/** Returns the ports that a process listens on, except for those in the ephemeral range. */
export function findFixedPorts(pid: number): readonly number[] {
  const range = tryOrUndefined(() =>
    readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'latin1'),
  );
  const [ephemeralMin = 32_768, ephemeralMax = 60_999] =
    range?.trim().split(/\s+/).map(Number) ?? [];
  const socketIds = new Set<string | undefined>(listSocketIds(pid));
  return [...listTcpSockets({ onlyListening: true })]
    .filter(({ id }) => socketIds.has(id))
    .map(({ local }) => local.port)
    .filter((port) => port < ephemeralMin || port > ephemeralMax);
}

function findSocketOwner(socketId: string): number | undefined {
  // Search the highest PIDs first, because the test command's processes were started most recently.
  const newestFirst = (tryOrUndefined(listPids) ?? []).toSorted((a, b) => b - a);
  return newestFirst.find((pid) => listSocketIds(pid).includes(socketId));
}

export function getParentPid(pid: number): number | undefined {
  return describeProcess(pid)?.parentPid;
}

/** Returns the PID of the process's session leader. */
export function getSessionId(pid: number): number | undefined {
  return describeProcess(pid)?.sessionId;
}
