// The part of the discovery service's command line and environment that both runtimes share. Does no I/O.
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { toVariables } from './component-options.js';

export function discoveryArgs(
  { token, publicTokens, size }: ClusterPlan,
  address: string,
  dataDir: string,
): readonly string[] {
  const tokenFlags = [...new Set([token, ...publicTokens])].flatMap((name) => [
    '--token',
    `${name}=${size}`,
  ]);
  return ['--addr', address, '--data-dir', dataDir, ...tokenFlags];
}

export function discoveryVariables(
  options: ClusterPlan['discoveryOptions'] = {},
): Readonly<Record<string, string>> {
  return toVariables(Object.entries(options));
}
