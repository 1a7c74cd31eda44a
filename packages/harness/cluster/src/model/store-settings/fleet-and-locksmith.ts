// Points a node's fleet and locksmith at the node's own etcd, unless the cloud-config overrides
// that. Does no I/O.
import type { CloudConfig } from '@corral/cloudinit';
import { parseEndpointList } from '@corral/etcd-client';
import { replaceOutsideUrls } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { findLocalEtcd } from './outside-etcd.js';
import { nodeUrls } from './store-urls.js';
import { getUserData } from '../plan/cloud-config.js';

export const fleetSettingsPath = '/etc/fleet/fleet.conf';

/**
 * Returns the contents of fleet.conf. By default, fleetd would connect to 127.0.0.1 and would not
 * know the node's role. The user's own files and options override these settings.
 */
export function fleetSettings(node: NodePlan): string {
  const [endpoint] = nodeUrls(node).client;
  const servers = endpoint === undefined ? '' : `etcd_servers=${endpoint}\n`;
  return `${servers}public_ip=${node.address}\ndefault_metadata=role=${node.role}\n`;
}

export function locksmithSettings(node: NodePlan): CloudConfig['locksmith'] {
  const data = getUserData(node);
  return data.kind === 'cloud-config' ? data.config.locksmith : [];
}

/**
 * Returns the node's environment variables for locksmithd and locksmithctl. The options in locksmithd's own
 * unit override these variables.
 */
export function locksmithVariables(
  plan: ClusterPlan,
  node: NodePlan,
): Readonly<Record<string, string>> {
  const local = findLocalEtcd(plan, node);
  const [endpoint] = nodeUrls(node).client;
  // Pass locksmithd's settings to locksmithctl too. Leave out the password, because every program
  // on the node can see these variables.
  const shared = locksmithSettings(node).flatMap(({ variable, value }) => {
    const [, option] = /^LOCKSMITHD_(ENDPOINT|GROUP|ETCD_\w+FILE)$/.exec(variable) ?? [];
    if (option === undefined) return [];
    // Replace the addresses of an outside etcd here, because locksmithctl does not do so when it runs in a
    // shell.
    const isRedirected = option === 'ENDPOINT' && local !== undefined;
    const text = isRedirected ? replaceOutsideUrls(parseEndpointList(value), local).join() : value;
    return [[`LOCKSMITHCTL_${option}`, text] as const];
  });
  return {
    ...(endpoint === undefined
      ? {}
      : { LOCKSMITHD_ENDPOINT: endpoint, LOCKSMITHCTL_ENDPOINT: endpoint }),
    ...Object.fromEntries(shared),
  };
}
