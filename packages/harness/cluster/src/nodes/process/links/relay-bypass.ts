// Finds out whether a third-party program in the etcd unit of a process node connects to the members directly. Link
// faults then miss it.
import http from 'node:http';
import https from 'node:https';
import { describeProcess, listPids, listTcpSockets, mapSocketOwners } from '@corral/kit';
import type { Clock, DialMap } from '@corral/kit';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import { currentClientPorts, currentUrls } from '../../../model/store-settings/observed-store.js';
import { listPorts } from '../../../model/store-settings/store-urls.js';

type BypassOptions = {
  /** The main process of the unit. */
  readonly pid: number;
  readonly clientUrl: string;
  readonly nodes: readonly NodePlan[];
  readonly dialMap: DialMap;
  readonly clock: Clock;
};

const connectTimeoutMs = 2_000;

/**
 * Holds a watch open meanwhile, because an idle proxy may have no connection to a member. Returns undefined if it
 * still has none.
 */
export async function bypassesRelays(options: BypassOptions): Promise<boolean | undefined> {
  const { pid, clientUrl, nodes, dialMap, clock } = options;
  const clientPorts = nodes.flatMap(currentClientPorts);
  const ports = nodes.flatMap((node) => listPorts(currentUrls(node)));
  const url = `${clientUrl}/v2/keys/_corral/probe?wait=true`;
  const watch = (url.startsWith('https:') ? https : http)
    .get(url, { agent: false, rejectUnauthorized: false })
    .on('error', () => undefined);
  const deadline = clock.now() + connectTimeoutMs;
  try {
    for (;;) {
      await clock.sleep(20);
      const owners = mapSocketOwners(listProcessTree(pid));
      const peers = [...listTcpSockets({ ports })]
        .filter(({ id = '' }) => owners.has(id))
        .map(({ remote }) => remote);
      if (peers.some(({ host }) => dialMap(host) !== host)) return true;
      if (peers.some(({ port }) => clientPorts.includes(port))) return false;
      if (watch.destroyed || clock.now() > deadline) return undefined;
    }
  } finally {
    watch.destroy();
  }
}

function listProcessTree(root: number): readonly number[] {
  const children = Map.groupBy(listPids(), (pid) => describeProcess(pid)?.parentPid);
  const visit = (pid: number): number[] => [pid, ...(children.get(pid) ?? []).flatMap(visit)];
  return visit(root);
}
