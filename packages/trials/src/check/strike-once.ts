// Injects one fault into a healthy cluster, heals it, and waits until the cluster is healthy again.
import { systemClock } from '@corral/kit';
import type { BreakableCluster } from './checked-cluster.js';
import type { FaultSpec } from '../faults.js';
import { specsOf } from './strikes.js';
import type { Strike } from './strikes.js';

/** How long recovery may take, for one node or all of them. Container nodes have to boot again. */
export const recoveryMs = 60_000;

export type Struck = {
  /** The affected nodes, such as "n2 (leader) n3". */
  readonly victims: string;
  /** The time from healing the fault until the cluster was healthy. */
  readonly healthyAfterMs: number;
};

/** Rejects if the cluster does not recover. The injected fault may still be active in that case. */
export async function strikeOnce(
  cluster: Pick<BreakableCluster, 'settle' | 'heal' | 'waitFor'>,
  strike: Strike,
  means: {
    readonly inject: (spec: FaultSpec) => Promise<unknown>;
    readonly hold: (ms: number) => Promise<unknown>;
  },
): Promise<Struck> {
  const { nodes, leader } = await cluster.settle({ withinMs: recoveryMs });
  const central = nodes.filter(({ role }) => role === 'central').map(({ name }) => name);
  const ranked = central.sort((a, b) => Number(b === leader) - Number(a === leader));
  const all = nodes.map(({ name }) => name);
  for (const spec of specsOf(strike, ranked, all)) await means.inject(spec);
  await means.hold(strike.holdMs);
  const healed = systemClock.now();
  await cluster.heal();
  await cluster.waitFor.healthy({ within: recoveryMs });
  const hit = strike.victims.map((place) => ranked[place] ?? '');
  return {
    victims: hit.map((name) => (name === leader ? `${name} (leader)` : name)).join(' '),
    healthyAfterMs: systemClock.now() - healed,
  };
}
