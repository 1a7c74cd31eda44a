// Finds the process that owns a local connection, and its ancestors.
import type { Socket } from 'node:net';
import {
  describeProcess,
  findTcpSocketOwner,
  listProcessAncestry,
  listSocketIds,
  listTcpSockets,
  readEphemeralPorts,
  snapshotConnections,
  systemClock,
  tryOrUndefined,
} from '@corral/kit';
import { SharedSnapshot } from './shared-snapshot.js';
import type { ConnectionPorts } from './shared-snapshot.js';

export type ProcessInfo = { readonly pid: number; readonly args: readonly string[] };

const snapshot = new SharedSnapshot(systemClock, snapshotConnections);

/**
 * Returns a connection's ports, and tracks when it closes. Call this for every connection to a proxy, so that
 * `findProcessChain` notices when a port is reused.
 */
export function trackConnection(socket: Socket): ConnectionPorts {
  const ports = { client: socket.remotePort ?? 0, proxy: socket.localPort ?? 0 };
  if (socket.destroyed) snapshot.onClose(ports);
  else snapshot.onOpen(ports);
  socket.once('close', () => snapshot.onClose(ports));
  return ports;
}

/** Returns the client's process, followed by its ancestors. Empty if the operating system does not reveal them. */
export function findProcessChain(ports: ConnectionPorts): readonly ProcessInfo[] {
  const pid =
    snapshot.findOwner(ports) ??
    findTcpSocketOwner(ports.client, ({ remote }) => remote.port === ports.proxy);
  return pid === undefined ? [] : (snapshot.current?.listAncestry(pid) ?? listProcessAncestry(pid));
}

/** Returns the ports that a process listens on, except for those in the ephemeral range. */
export function findFixedPorts(pid: number): readonly number[] {
  const [ephemeralMin, ephemeralMax] = readEphemeralPorts();
  const socketIds = new Set<string | undefined>(tryOrUndefined(() => listSocketIds(pid)));
  return (tryOrUndefined(() => [...listTcpSockets({ onlyListening: true })]) ?? [])
    .filter(({ id }) => socketIds.has(id))
    .map(({ local }) => local.port)
    .filter((port) => port < ephemeralMin || port > ephemeralMax);
}

export function getParentPid(pid: number): number | undefined {
  return (snapshot.current?.describe(pid) ?? describeProcess(pid))?.parentPid;
}

/** Returns the PID of the process's session leader. */
export function getSessionId(pid: number): number | undefined {
  return (snapshot.current?.describe(pid) ?? describeProcess(pid))?.sessionId;
}
