// Chooses the host ports of a Compose project: one port of each range, and a free one in place of a port that needs root.
import { systemErrorCode } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { formatRule } from '../../model/plan/rule-syntax.js';
import { findLocalListener, requirePublishedPorts } from '../../nodes/host/local-port.js';
import type { PortRequest } from './translate.js';

export type HostPortOptions = {
  /** The rules of the project's own cluster, if that exists. */
  readonly storedRules: ClusterPlan['publish'];
  /** The ports of running clusters, which have no listener while their node is down. */
  readonly heldPorts: { readonly own: readonly number[]; readonly others: readonly number[] };
  readonly warn: (text: string) => void;
};

/** Returns the values of `--publish`. If all ports of a range are in use, it picks one, which the boot then reports. */
export async function chooseHostPorts(
  requests: readonly PortRequest[],
  options: HostPortOptions,
): Promise<readonly string[]> {
  const taken = new Set(
    requests.flatMap(({ hostPorts }) => (hostPorts.length > 1 ? [] : hostPorts)),
  );
  const rules = new Set<string>();
  for (const request of requests) {
    const hostPort = await choose(request, taken, options);
    const { target, port } = request;
    if (hostPort !== undefined) taken.add(hostPort);
    rules.add(formatRule({ target, port, ...(hostPort !== undefined && { hostPort }) }));
  }
  return [...rules];
}

async function choose(
  { target, port, hostPorts }: PortRequest,
  taken: ReadonlySet<number>,
  { storedRules = [], heldPorts, warn }: HostPortOptions,
): Promise<number | undefined> {
  // A node keeps its port, and takes that of another node last, so that an unchanged file changes nothing.
  const rank = (hostPort: number): number => {
    const stored = storedRules.find((rule) => rule.hostPort === hostPort);
    return stored === undefined ? 1 : stored.target === target && stored.port === port ? 0 : 2;
  };
  const candidates = hostPorts
    .filter((hostPort) => hostPorts.length === 1 || !taken.has(hostPort))
    .toSorted((a, b) => rank(a) - rank(b));
  let firstInUse: number | undefined;
  for (const hostPort of candidates) {
    if (heldPorts.own.includes(hostPort) || (hostPorts.length === 1 && hostPort >= 1024))
      return hostPort;
    const state = heldPorts.others.includes(hostPort) ? 'in-use' : await probe(hostPort);
    if (state === 'free') return hostPort;
    if (state === 'in-use') firstInUse ??= hostPort;
  }
  if (firstInUse === undefined && candidates.length > 0)
    warn(`host port ${candidates[0]} needs root, so a free port replaces it`);
  return firstInUse;
}

/** Docker publishes ports as root, but Corral's daemon runs as the user. */
async function probe(hostPort: number): Promise<'free' | 'in-use' | 'denied'> {
  try {
    await requirePublishedPorts([hostPort]);
    return 'free';
  } catch (error) {
    if (systemErrorCode((error as Error).cause) !== 'EACCES') return 'in-use';
    // If a free port replaced one that is in use, a client that is redirected there would reach the other program.
    return (await findLocalListener(hostPort)) === undefined ? 'denied' : 'in-use';
  }
}
