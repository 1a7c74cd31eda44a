// Makes one client URL per member work both on the host and on the nodes, for hosts that cannot
// reach the containers' addresses. A member advertises its client proxy, at 127.0.0.1:PORT, and
// each node translates that address back to the member's own. The kernel translates before it
// filters, so link faults between nodes still apply. Does no I/O.
import { inspectorPort } from '../../../model/installation/inspector-code.js';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import { storeVariables } from '../../../model/store-settings/store-settings.js';
import { storeUnit } from '../../../model/store-settings/store-unit.js';
import type { ArchiveFile } from '../archive/tar.js';
import { isCentral } from '../../../model/status/status.js';
import { natFiles, toDropIn } from './nat-files.js';

export const routeScriptPath = '/etc/corral/member-routes';

const routeUnit = 'corral-member-routes.service';
const chain = 'CORRAL-MEMBERS';

/**
 * Returns the node with its client proxy as its advertised address. https URLs are left unchanged,
 * because the certificate is for the node's own address.
 */
export function withAdvertisedProxy(node: NodePlan): NodePlan {
  const { role, proxyPorts } = node;
  if (role !== 'central' || proxyPorts === undefined) return node;
  const variables = storeVariables(node);
  const name = 'ETCD_ADVERTISE_CLIENT_URLS';
  const urls =
    variables?.get(name) ??
    variables?.get('ETCD_LISTEN_CLIENT_URLS') ??
    `http://${node.address}:2379`;
  const proxyUrls = urls.split(',').map((url) => {
    const [, port = ''] = /^\s*http:.*:(\d+)\s*$/.exec(url) ?? [];
    return proxyPorts[port] === undefined ? url : `http://127.0.0.1:${proxyPorts[port]}`;
  });
  return { ...node, environment: { ...node.environment, [name]: [...new Set(proxyUrls)].join() } };
}

/** Returns the files that install the routes at each boot, before any unit of the cloud-config starts. */
export function routeFiles(nodes: readonly NodePlan[]): readonly ArchiveFile[] {
  return [
    ...natFiles({
      unit: routeUnit,
      description: 'Route the advertised client URLs to the etcd members',
      path: routeScriptPath,
      text: routeScript(nodes),
    }),
    toDropIn(routeScriptPath, storeUnit, `[Unit]\nRequires=${routeUnit}\nAfter=${routeUnit}\n`),
  ];
}

/**
 * Returns an idempotent script that redirects each member's advertised port on 127.0.0.1 to the member
 * itself. A redirected packet still has the source address 127.0.0.1, so it needs `route_localnet` and
 * masquerading to leave the node. `route_localnet` also lets other containers connect to the node's loopback
 * address, so the script blocks their access to the inspector's port.
 */
export function routeScript(nodes: readonly NodePlan[]): string {
  const rules = nodes
    .filter(isCentral)
    .flatMap(({ address, proxyPorts = {} }) =>
      Object.entries(proxyPorts).map(
        ([port, proxyPort]) =>
          `-A ${chain} -p tcp --dport ${proxyPort} -j DNAT --to-destination ${address}:${port}\n`,
      ),
    );
  return `#!/bin/sh
set -e
echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet
iptables-restore -w -n <<'END'
*nat
:${chain} - [0:0]
${rules.join('')}COMMIT
END
ensure() { iptables -w -C "$@" 2>/dev/null || iptables -w -I "$@"; }
ensure OUTPUT -t nat -d 127.0.0.1/32 -j ${chain}
ensure POSTROUTING -t nat -s 127.0.0.1/32 -o eth0 -j MASQUERADE
ensure INPUT -i eth0 -d 127.0.0.0/8 -p tcp --dport ${inspectorPort} -j DROP
`;
}
