// Faults for the `fleet` profile. They hit the machines that run units, or make etcd unavailable,
// sometimes for longer than the machines' TTL.
import type { Prng } from '@corral/kit';
import type { Nemesis } from '../faults/nemesis.js';
import type { SimContext, Machine } from '../machine/machine.js';
import { fleetFaultKinds } from '../options/options.js';
import type { FleetFaultKind } from '../options/options.js';
import type { FleetMachine } from './fleet-machine.js';

/** The delay before systemd restarts a killed fleetd. */
const restartMs = 300;

type Host = Machine | FleetMachine;

type FleetFaultOptions = {
  readonly sim: SimContext;
  readonly machines: readonly FleetMachine[];
  /** The fault kinds to inject. If undefined, the seed picks some. */
  readonly kinds: readonly FleetFaultKind[] | undefined;
  readonly ttlMs: number;
  /** Overrides a machine's zone for a while, which evicts the units that need that zone. */
  readonly drain: (machine: FleetMachine, durationMs: number) => void;
  readonly onFault: (kind: FleetFaultKind, machine: FleetMachine) => void;
};

/** Injects fleet faults until `nemesis` heals all faults. */
export function startFleetFaults(nemesis: Nemesis, options: FleetFaultOptions): void {
  const { sim, machines, kinds, ttlMs, onFault } = options;
  const prng = sim.prng.fork('fleet faults');
  for (const kind of fleetFaultKinds) {
    const kindPrng = prng.fork(kind);
    const isPicked = kindPrng.next() < 0.4;
    if (!(kinds?.includes(kind) ?? isPicked)) continue;
    nemesis.repeat(kind, kindPrng, 3 * ttlMs, (faultPrng) => {
      // Most machines of a large cluster are idle, and draining those would evict nothing.
      const targets = machines.filter(
        ({ running }) => kind !== 'machine drained' || running.size > 0,
      );
      const machine = targets[faultPrng.below(Math.max(1, targets.length))];
      const member = sim.machines[faultPrng.below(sim.machines.length)];
      if (machine === undefined || member === undefined) return;
      const durationMs = ttlMs * 3 * faultPrng.next() * faultPrng.next();
      const description = kind.startsWith('store') ? kind : `${machine.host}: ${kind}`;
      sim.log(`${description} for ${Math.round(durationMs)} ms`);
      sim.verdicts.count(kind);
      onFault(kind, machine);
      inject(nemesis, { ...options, kind, machine, member, durationMs, prng: faultPrng });
    });
  }
}

function inject(
  nemesis: Nemesis,
  fault: FleetFaultOptions & {
    readonly kind: FleetFaultKind;
    readonly machine: FleetMachine;
    readonly member: Machine;
    readonly durationMs: number;
    readonly prng: Prng;
  },
): void {
  const { kind, sim, machines, machine, member, durationMs, prng } = fault;
  const cut = (targets: readonly Host[], source: Host = machine): void => {
    for (const { host } of targets) {
      sim.network.cut(source.host, host);
      nemesis.schedule(durationMs, () => sim.network.restore(source.host, host));
    }
  };
  switch (kind) {
    case 'machine lost':
      machine.kill();
      nemesis.schedule(durationMs, () => machine.boot());
      break;
    case 'fleetd killed':
      machine.killDaemon();
      nemesis.schedule(restartMs, () => machine.startDaemon());
      break;
    case 'fleetd stopped':
      void machine.stopDaemon().catch(() => undefined);
      nemesis.schedule(durationMs, () => machine.startDaemon());
      break;
    case 'machine cut off':
      cut(sim.machines);
      break;
    case 'fleetd killed while cut off':
      cut(sim.machines);
      nemesis.schedule(durationMs * prng.next(), () => {
        machine.killDaemon();
        nemesis.schedule(restartMs, () => machine.startDaemon());
      });
      break;
    case 'link to a member cut':
      cut([member]);
      break;
    case 'connections refused':
      machine.firewalledUntilMs = Math.max(machine.firewalledUntilMs, sim.loop.now + durationMs);
      if (prng.next() < 0.5) cut(machines);
      break;
    case 'machines partitioned': {
      // The side without the quorum keeps one member.
      const side = [member, ...machines.filter((other) => other === machine || prng.next() < 0.5)];
      const otherSide = [...sim.machines, ...machines].filter((other) => !side.includes(other));
      for (const source of side) cut(otherSide, source);
      for (const source of otherSide) cut(side, source);
      break;
    }
    case 'store without majority':
      for (const lostMember of sim.machines.filter((other) => other !== member)) {
        lostMember.kill('process');
        nemesis.schedule(durationMs, () => lostMember.start());
      }
      break;
    case 'machine drained':
      if (prng.next() < 0.7) cut(sim.machines);
      fault.drain(machine, durationMs);
      break;
    case 'clock jump while cut off': {
      cut(sim.machines);
      const deltaMs = 2 * fault.ttlMs * prng.next();
      nemesis.schedule(durationMs * prng.next() * prng.next(), () => {
        sim.log(`the clocks of all members jump by ${Math.round(deltaMs)} ms`);
        for (const target of sim.machines) sim.stepClock(target, deltaMs);
      });
      break;
    }
    case 'clock of a member ahead': {
      const deltaMs = 2 * fault.ttlMs * prng.next();
      sim.log(`the clock of ${member.host} is ahead by ${Math.round(deltaMs)} ms`);
      cut(sim.machines);
      sim.stepClock(member, deltaMs);
      sim.schedule(durationMs + 2 * fault.ttlMs, () => sim.stepClock(member, -deltaMs));
      break;
    }
    default:
      kind satisfies never;
  }
}
