// Chooses the program of a node's etcd unit, if it is not Corral's own: a real etcd, or a program from `--replace`.
// Such a program cannot find the link relays by itself, so it is given their host names. Does no I/O.
import { isCentral } from '@corral/check/cluster-view';
import { quoteUnitFileWord } from '@corral/kit';
import { codePath } from './code-files.js';
import { replacementProgram } from './components.js';
import { linkHost } from '../plan/addresses.js';
import type { ClusterPlan, NodePlan, RuntimeKind, ReplaceableName } from '../plan/cluster-plan.js';
import { findHostEtcd, findReplacedComponent } from '../plan/replacements.js';
import { etcdPathOnNode } from '../store-settings/etcd-plan.js';
import { currentUrls } from '../store-settings/observed-store.js';
import { isProxy, nodeUrls, withHost } from '../store-settings/store-urls.js';

export const devDirOnNode = { process: '/run/corral/dev', docker: '/usr/lib/corral/dev' } as const;

/** Returns the command line of the node's etcd unit, or an empty list for the unit's own command. */
export function storeCommand(
  plan: Pick<ClusterPlan, 'runtime' | 'etcd' | 'replace'>,
  node: NodePlan,
  nodes: readonly NodePlan[],
): readonly string[] {
  const replaced = findReplacedComponent(plan, node);
  const [clientUrl] = nodeUrls(node).client;
  if (clientUrl === undefined || (replaced ?? plan.etcd) === undefined) return [];
  const members = nodes.filter(isCentral);
  if (replaced === undefined && findHostEtcd(plan) !== undefined) {
    const etcd = etcdPathOnNode[plan.runtime];
    return node.role === 'central' ? [etcd] : [etcd, ...gatewayArgs(clientUrl, members)];
  }
  // Corral's proxy starts through env as well, because it must run in the sandbox to resolve those names.
  return [
    '/usr/bin/env',
    ...(node.role === 'worker' ? proxyVariables(node, members).map(quoteUnitFileWord) : []),
    ...(replaced === undefined ? ['etcd2'] : replacementCommand(plan.runtime, replaced)),
  ];
}

export function replacementCommand(runtime: RuntimeKind, name: ReplaceableName): readonly string[] {
  return ['node', codePath(devDirOnNode[runtime], replacementProgram(name))];
}

/** etcd's gateway forwards connections of any protocol to the members. */
function gatewayArgs(clientUrl: string, members: readonly NodePlan[]): readonly string[] {
  const endpoints = members.flatMap((member) =>
    currentUrls(member)
      .client.slice(0, 1)
      .map((client) => `${linkHost(member)}:${new URL(client).port}`),
  );
  const address = new URL(clientUrl).host;
  return ['gateway', 'start', `--listen-addr=${address}`, `--endpoints=${endpoints.join(',')}`];
}

/** Lists the members directly, because the discovery service only knows their own addresses. */
function proxyVariables(node: NodePlan, members: readonly NodePlan[]): readonly string[] {
  const list = members.flatMap((member) =>
    currentUrls(member)
      .peer.slice(0, 1)
      // A certificate is only valid for the member's own address.
      .map((url) => (url.startsWith('https:') ? url : withHost(url, linkHost(member))))
      .map((url) => `${member.name}=${url}`),
  );
  return [
    ...(isProxy(node) ? [] : ['ETCD_PROXY=on']),
    'ETCD_DISCOVERY=',
    'ETCD_DISCOVERY_SRV=',
    `ETCD_INITIAL_CLUSTER=${list.join()}`,
  ];
}
