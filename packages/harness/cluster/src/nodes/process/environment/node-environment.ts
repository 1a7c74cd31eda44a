// The environment of a node's programs, for both its units and `corral exec`.
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dialVariable, withMarkerVariables } from '@corral/kit';
import { defaultControlSocketPath, notifyUnavailableReason } from '@corral/units';
import { locksmithVariables } from '../../../model/store-settings/fleet-and-locksmith.js';
import { nodeUrls } from '../../../model/store-settings/store-urls.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';

/** The environment variable that marks every process of a node, so that leftovers can be found. */
export const nodeMarkerVariable = 'CORRAL_NODE';

/**
 * Returns the host path of the node's control socket, which programs use to manage its units.
 * Inside the node, the socket is at `defaultControlSocketPath`.
 */
export function controlSocketPath(root: string): string {
  return join(
    dirname(root),
    'inside',
    'own',
    basename(dirname(defaultControlSocketPath)),
    basename(defaultControlSocketPath),
  );
}

export function caCertPath(clusterDir: string): string {
  return join(clusterDir, 'ca.pem');
}

export function nodeEnvironment(options: {
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  readonly clusterDir: string;
}): Record<string, string> {
  const { plan, node, clusterDir } = options;
  const [storeUrl] = nodeUrls(node).client;
  return {
    [dialVariable]: `${plan.number}.${node.number}`,
    SSL_CERT_FILE: caCertPath(clusterDir),
    ...(storeUrl === undefined
      ? {}
      : {
          ...withMarkerVariables({ ETCDCTL_ENDPOINTS: storeUrl }),
          FLANNELD_ETCD_ENDPOINTS: storeUrl,
        }),
    ...locksmithVariables(plan, node),
  };
}

/** The port at which other nodes reach a node's fleetd. Container nodes use the same one. */
export const fleetReportsPort = 4002;
const fleetSocket = '/run/fleet.sock';

export const fleetDropInPath = '/usr/lib/systemd/system/fleet.service.d/10-corral.conf';

/**
 * Returns a drop-in that keeps fleet.service activating until its socket exists, so that fleetctl works once
 * the unit has started. It uses Type=notify, which needs Perl on the host. Only without Perl does it poll for
 * the socket, because polling costs more CPU than starting fleetd.
 */
export function fleetDropIn(): string {
  const readiness =
    notifyUnavailableReason === undefined
      ? 'Type=notify'
      : `ExecStartPost=/bin/sh -c 'until [ -S ${fleetSocket} ] || ! kill -0 \${MAINPID}; do sleep 0.02; done'`;
  return `[Service]
Environment=FLEET_LISTEN=unix://${fleetSocket}
Environment=FLEET_REPORTS_PORT=${fleetReportsPort}
${readiness}
`;
}

/** Points fleetctl at a node's fleetd. `root` is the node's root directory, as fleetctl sees it. */
export function fleetEnvironment(root: string): Readonly<Record<string, string>> {
  return { FLEETCTL_ENDPOINT: pathToFileURL(join(root, fleetSocket)).href };
}
