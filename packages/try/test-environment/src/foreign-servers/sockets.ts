// Determines which addresses belong to this machine, and which sockets belong to Corral and its test runs.
import { networkInterfaces } from 'node:os';
import {
  RunProcesses,
  identifyProcess,
  isWildcardHost,
  mapSocketOwners,
  normalizeHost,
  tryOrUndefined,
} from '@corral/kit';
import type { ProcessIdentity, SocketAddress } from '@corral/kit';

/** Lists the processes of all runs that this process has started. */
export function listRunProcesses(): readonly ProcessIdentity[] {
  return RunProcesses.ownedBy(identifyProcess(process.pid)).listOrThrow();
}

/**
 * Returns a map from socket ID to owner PID. It covers the sockets of this process, of its runs and of
 * `extraPids`.
 */
export function mapOwnSockets(
  extraPids: readonly number[] = [],
): ReadonlyMap<string | undefined, number> {
  const pids = [process.pid, ...listRunProcesses().map(({ pid }) => pid), ...extraPids];
  return mapSocketOwners(pids);
}

export function isLocal(host: string): boolean {
  if (host.startsWith('127.') || host === '::1' || isWildcardHost(host)) return true;
  const interfaces = Object.values(tryOrUndefined(networkInterfaces) ?? {}).flat();
  return interfaces.some((entry) => entry !== undefined && normalizeHost(entry.address) === host);
}

export function formatAddress({ host, port }: SocketAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
