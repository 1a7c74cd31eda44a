// Tells which sockets and addresses belong to this machine, and which to Corral and its runs.
import { networkInterfaces } from 'node:os';
import {
  RunProcesses,
  identifyProcess,
  isWildcardHost,
  listSocketIds,
  normalizeHost,
  tryOrUndefined,
} from '@corral/kit';
import type { SocketAddress } from '@corral/kit';

/** Maps the ID of each socket that this process or one of its runs holds to the holder's PID. */
export function mapOwnSockets(): ReadonlyMap<string | undefined, number> {
  const self = identifyProcess(process.pid);
  const pids = [self, ...RunProcesses.ownedBy(self).list()].map(({ pid }) => pid);
  return new Map(pids.flatMap((pid) => listSocketIds(pid).map((id) => [id, pid] as const)));
}

export function isLocal(host: string): boolean {
  if (host.startsWith('127.') || host === '::1' || isWildcardHost(host)) return true;
  const interfaces = Object.values(tryOrUndefined(networkInterfaces) ?? {}).flat();
  return interfaces.some((entry) => entry !== undefined && normalizeHost(entry.address) === host);
}

export function formatAddress({ host, port }: SocketAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
