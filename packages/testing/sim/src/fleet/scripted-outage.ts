// The fault of the `outage` profile. Two of three members die for two TTLs, while something also
// hinders the machines' outage votes. Most machines stay up, so none of them may stop a unit.
import type { Prng } from '@corral/kit';
import type { Nemesis } from '../faults/nemesis.js';
import type { SimContext } from '../machine/machine.js';
import type { FleetOutageKind } from '../options/options.js';
import type { FleetMachine } from './fleet-machine.js';

type ScriptedOutageOptions = {
  readonly sim: SimContext;
  readonly machines: readonly FleetMachine[];
  readonly kind: FleetOutageKind;
  readonly ttlMs: number;
};

/** The outage starts between 1/2 and 2/3 of a TTL into the run, so at any point between two heartbeats. */
export function scheduleOutage(nemesis: Nemesis, options: ScriptedOutageOptions): void {
  const { sim, machines, kind, ttlMs } = options;
  const prng = sim.prng.fork('fleet outage');
  const durationMs = 2 * ttlMs;
  nemesis.schedule(ttlMs / 2 + (ttlMs / 6) * prng.next(), () => {
    sim.log(`store without majority for ${durationMs} ms, with ${kind}`);
    for (const member of sim.machines.toSpliced(prng.below(sim.machines.length), 1)) {
      member.kill('process');
      nemesis.schedule(durationMs, () => member.start());
    }
    if (kind === 'cut links') cutLinks(nemesis, options, prng);
    else {
      killLowestIds(machines);
      for (const machine of machines) machine.slowDown(durationMs, ttlMs / 15);
    }
    for (const { running } of machines)
      if (running.size > 0) sim.verdicts.count('machine with units in an outage');
  });
}

/** With a TTL of 30 s, the machines cannot reach each other for 13 s, starting 9 to 14 s from now. */
function cutLinks(nemesis: Nemesis, options: ScriptedOutageOptions, prng: Prng): void {
  const { sim, machines, ttlMs } = options;
  const links = machines.flatMap((from) => machines.map((to) => [from.host, to.host] as const));
  nemesis.schedule((ttlMs * (9 + 5 * prng.next())) / 30, () => {
    sim.log('the machines cannot reach each other');
    for (const [from, to] of links) sim.network.cut(from, to);
    nemesis.schedule((ttlMs * 13) / 30, () => {
      sim.log('the machines reach each other again');
      for (const [from, to] of links) sim.network.restore(from, to);
    });
  });
}

/** Kills three machines, or fewer if that would leave no majority. */
function killLowestIds(machines: readonly FleetMachine[]): void {
  const count = Math.min(3, Math.ceil(machines.length / 2) - 1);
  const sorted = machines.toSorted((a, b) => (a.host < b.host ? -1 : 1));
  for (const machine of sorted.slice(0, count)) machine.kill();
}
