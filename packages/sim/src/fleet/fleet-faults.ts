// Faults for the fleet profile. They hit the machines that run units, or make the store unavailable
// for longer than the machines' TTL.
import type { Prng } from '@corral/kit';
import type { Nemesis } from '../faults/nemesis.js';
import type { Cluster, Machine } from '../machine/machine.js';
import { fleetFaultKinds } from '../options/options.js';
import type { FleetFaultKind } from '../options/options.js';
import type { FleetMachine } from './fleet-machine.js';

/** The delay before systemd restarts a killed fleetd. */
const restartMs = 300;

export type FleetFaultOptions = {
  readonly world: Cluster;
  readonly machines: readonly FleetMachine[];
  /** The fault kinds to inject. If undefined, the seed picks some. */
  readonly kinds: readonly FleetFaultKind[] | undefined;
  readonly ttlMs: number;
  /** Called just before each fault is injected. */
  readonly onFault: (kind: FleetFaultKind, machine: FleetMachine) => void;
};

/** Injects fleet faults until `nemesis` heals all faults. */
export function startFleetFaults(nemesis: Nemesis, options: FleetFaultOptions): void {
  const { world, machines, kinds, ttlMs, onFault } = options;
  const prng = world.prng.fork('fleet faults');
  for (const kind of fleetFaultKinds) {
    const own = prng.fork(kind);
    const isDrawn = own.next() < 0.4;
    if (!(kinds?.includes(kind) ?? isDrawn)) continue;
    nemesis.repeat(kind, own, 3 * ttlMs, (chance) => {
      const machine = machines[chance.below(machines.length)];
      const member = world.machines[chance.below(world.machines.length)];
      if (machine === undefined || member === undefined) return;
      const lasting = ttlMs * 3 * chance.next() * chance.next();
      const what = kind.startsWith('store') ? kind : `${machine.host}: ${kind}`;
      world.tell(`${what} for ${Math.round(lasting)} ms`);
      world.verdicts.count(kind);
      onFault(kind, machine);
      inject(nemesis, { kind, world, machine, member, lasting, prng: chance });
    });
  }
}

function inject(
  nemesis: Nemesis,
  fault: {
    readonly kind: FleetFaultKind;
    readonly world: Cluster;
    readonly machine: FleetMachine;
    readonly member: Machine;
    readonly lasting: number;
    readonly prng: Prng;
  },
): void {
  const { kind, world, machine, member, lasting, prng } = fault;
  const cut = (...members: readonly Machine[]): void => {
    for (const { host } of members) {
      world.network.cut(machine.host, host);
      nemesis.later(lasting, () => world.network.join(machine.host, host));
    }
  };
  switch (kind) {
    case 'machine lost':
      machine.kill();
      nemesis.later(lasting, () => machine.boot());
      break;
    case 'fleetd killed':
      machine.killDaemon();
      nemesis.later(restartMs, () => machine.startDaemon());
      break;
    case 'fleetd stopped':
      void machine.stopDaemon().catch(() => undefined);
      nemesis.later(lasting, () => machine.startDaemon());
      break;
    case 'machine cut off':
      cut(...world.machines);
      break;
    case 'fleetd killed while cut off':
      cut(...world.machines);
      nemesis.later(lasting * prng.next(), () => {
        machine.killDaemon();
        nemesis.later(restartMs, () => machine.startDaemon());
      });
      break;
    case 'link to a member cut':
      cut(member);
      break;
    case 'store without majority':
      for (const one of world.machines.filter((other) => other !== member)) {
        one.kill('process');
        nemesis.later(lasting, () => one.start());
      }
      break;
    default:
      kind satisfies never;
  }
}
