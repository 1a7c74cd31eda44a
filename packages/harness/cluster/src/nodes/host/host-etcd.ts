// Finds a server that may be the user's own etcd on localhost, where tests and units look for etcd by default. It
// never connects to the server.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  ClusterError,
  RunProcesses,
  describeProcess,
  ensurePrivateDirectory,
  escapeControls,
  findTcpSocketOwner,
  identifyProcess,
  isWildcardHost,
  listTcpSockets,
} from '@corral/kit';
import type { Remedy, SocketAddress, TcpSocket } from '@corral/kit';
import { bindLocalPort } from './local-port.js';

type HostEtcd = SocketAddress & {
  /** Undefined if the system does not reveal the process, as for another user's. */
  readonly pid: number | undefined;
};

/** Clients of the v2 API still default to 4001, or fall back to it. */
const defaultPorts = [2379, 4001];

let isMarked = false;

/**
 * Returns a server that listens on one of etcd's default ports, except for `ownPorts`, which the caller's cluster
 * serves itself. Servers without lasting data do not count: this process, temporary clusters, and whatever the
 * command of any `corral run` or `corral try` has started.
 */
export function findHostEtcd(
  ownPorts: readonly number[],
  onIncomplete?: () => void,
): HostEtcd | undefined {
  const ports = defaultPorts.filter((port) => !ownPorts.includes(port));
  const listListeners = (): readonly TcpSocket[] =>
    [...listTcpSockets({ ports, onlyListening: true, onIncomplete })].filter(
      ({ local: { host } }) => host === '127.0.0.1' || host === '::1' || isWildcardHost(host),
    );
  for (const { id, local } of listListeners()) {
    const pid = findTcpSocketOwner(local.port, (socket) => socket.id === id);
    if (pid !== undefined && isTemporary(pid)) continue;
    // A temporary listener that closes during the lookup has no owner either, so check that it still exists.
    if (listListeners().some((socket) => socket.id === id)) return { ...local, pid };
  }
  return undefined;
}

/**
 * Like `findHostEtcd`, but also finds another user's server where the socket table lacks it, as on macOS without
 * netstat.
 */
export async function probeHostEtcd(ownPorts: readonly number[]): Promise<HostEtcd | undefined> {
  const table = { isComplete: true };
  const server = findHostEtcd(ownPorts, () => (table.isComplete = false));
  if (server !== undefined || table.isComplete) return server;
  for (const port of defaultPorts.filter((candidate) => !ownPorts.includes(candidate))) {
    const listener = await bindLocalPort(port).catch(() => undefined);
    listener?.close();
    if (listener === undefined && findTcpSocketOwner(port, () => true) === undefined)
      return { host: '127.0.0.1', port, pid: undefined };
  }
  return undefined;
}

/**
 * Tells other Corral commands that this process serves only temporary data, so that they can run beside it. Call
 * this before listening on `ports`.
 */
export function markTemporaryServer(ports: readonly number[]): void {
  if (isMarked || !ports.some((port) => defaultPorts.includes(port))) return;
  const path = markerPath(process.pid);
  writeFileSync(path, '');
  process.once('exit', () => rmSync(path, { force: true }));
  isMarked = true;
}

/** `subject` names the programs that Corral does not start. `remedies` are the alternatives to stopping the server. */
export function hostEtcdError(
  { host, port, pid }: HostEtcd,
  subject: string,
  remedies: readonly Remedy[],
): ClusterError {
  const owner =
    pid === undefined
      ? 'another process'
      : `"${escapeControls(describeProcess(pid)?.name ?? '?')}", pid ${pid},`;
  return new ClusterError(
    'E_PORT_TAKEN',
    `${owner} listens on ${host.includes(':') ? `[${host}]` : host}:${port}, and may be your own etcd. ` +
      `Corral does not start ${subject}, which could delete its keys through localhost:${port}`,
    {
      details: { port, pid },
      remedies: [
        'stop that server: a system service with sudo systemctl stop etcd, or a cluster with corral stop',
        ...remedies,
      ],
    },
  );
}

function isTemporary(pid: number): boolean {
  return (
    pid === process.pid ||
    existsSync(markerPath(pid)) ||
    RunProcesses.listAll().some((entry) => entry.pid === pid)
  );
}

/** The name includes the start time, so that the marker of a killed process does not apply to a reused PID. */
function markerPath(pid: number): string {
  return join(ensurePrivateDirectory(), `temporary-${pid}.${identifyProcess(pid).startTime}`);
}
