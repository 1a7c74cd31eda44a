// The part of the discovery service's command line and environment that both runtimes share. Does no I/O.
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { toVariables } from './component-options.js';

/** The data directory in the service's container or sandbox. */
export const discoveryDataDir = '/var/lib/discovery';

export function discoveryArgs(
  plan: ClusterPlan,
  address: string,
  dataDir: string,
): readonly string[] {
  const tokenFlags = listTokens(plan).flatMap((token) => ['--token', token]);
  return ['--addr', address, '--data-dir', dataDir, ...tokenFlags];
}

export function discoveryVariables(
  options: ClusterPlan['discoveryOptions'] = {},
): Readonly<Record<string, string>> {
  return toVariables(Object.entries(options));
}

/** A program from `--replace` gets variables instead of flags, because it can ignore those that it does not know. */
export function discoveryReplacementVariables(
  plan: ClusterPlan,
  address: string,
  origin: string,
): Readonly<Record<string, string>> {
  return {
    DISC_ADDR: address,
    DISC_HOST: origin,
    DISC_DATA_DIR: discoveryDataDir,
    DISC_TOKEN: listTokens(plan).join(),
  };
}

/** Such a program is ready once it serves the size of the cluster's token, which a member requests first. */
export function replacementReadiness({ discoveryPort, token }: ClusterPlan) {
  const path = `/${token}/_config/size`;
  return {
    url: `http://127.0.0.1:${discoveryPort}${path}`,
    what: `the discovery service to respond to GET ${path} with 200`,
    timeoutMs: 30_000,
  };
}

function listTokens({ token, publicTokens, size }: ClusterPlan): readonly string[] {
  return [...new Set([token, ...publicTokens])].map((name) => `${name}=${size}`);
}
