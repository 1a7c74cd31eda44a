// The environment of the programs of a node: units, and what `corral exec` runs.
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dialVariable, withMarkerVariables } from '@corral/kit';
import { defaultControlSocketPath } from '@corral/units';
import { lockVariables } from '../../../model/store-settings/fleet-and-locksmith.js';
import { nodeUrls } from '../../../model/store-settings/store-urls.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';

/** Marks every process of a node, so that leftovers can be found. */
export const markVariable = 'CORRAL_NODE';

/** The socket through which programs manage the node's units; `root` is the node's. Units see it at `defaultControlSocketPath`. */
export function controlSocketOf(root: string): string {
  return join(
    dirname(root),
    'inside',
    'own',
    basename(dirname(defaultControlSocketPath)),
    basename(defaultControlSocketPath),
  );
}

/** Where the cluster's CA lies, which nodes trust. */
export function authorityFileOf(clusterFolder: string): string {
  return join(clusterFolder, 'ca.pem');
}

export function nodeEnvironment(options: {
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  readonly clusterFolder: string;
}): Record<string, string> {
  const { plan, node, clusterFolder } = options;
  const [store] = nodeUrls(node).client;
  return {
    [dialVariable]: `${plan.number}.${node.number}`,
    SSL_CERT_FILE: authorityFileOf(clusterFolder),
    ...(store === undefined
      ? {}
      : { ...withMarkerVariables({ ETCDCTL_ENDPOINTS: store }), FLANNELD_ETCD_ENDPOINTS: store }),
    ...lockVariables(node),
  };
}

/** Where other nodes find its fleetd; the same as in containers. */
export const fleetReportsPort = 4002;
const fleetSocket = '/run/fleet.sock';

export const fleetDropInPath = '/usr/lib/systemd/system/fleet.service.d/10-corral.conf';

/** The service has started once fleetctl can be used. */
export const fleetDropIn = `[Service]
Environment=FLEET_LISTEN=unix://${fleetSocket}
Environment=FLEET_REPORTS_PORT=${fleetReportsPort}
ExecStartPost=/bin/sh -c 'until [ -S ${fleetSocket} ] || ! kill -0 \${MAINPID}; do sleep 0.02; done'
`;

/** Leads what a person runs on the node, whose files are below `root`, to the node's own fleetd. */
export function fleetEnvironment(root: string): Readonly<Record<string, string>> {
  return { FLEETCTL_ENDPOINT: pathToFileURL(join(root, fleetSocket)).href };
}
