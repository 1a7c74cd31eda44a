// The fault injector. Each kind of fault has its own random stream, from which each single fault
// forks another. Skipping one fault therefore leaves the others unchanged.
import type { Prng } from '@corral/kit';
import type { Cluster, Machine } from '../machine/machine.js';
import { faultKinds } from '../options/options.js';
import type { FaultKind } from '../options/options.js';
import type { Operator } from './operator.js';

/** The parts of the simulation that faults act on, in addition to the machines and the network. */
interface Victims extends Cluster {
  readonly operator: Operator;
  /** Shifts a machine's wall clock by `deltaMs`. */
  stepClock(machine: Machine, byMs: number): void;
}

const onLinks: ReadonlySet<FaultKind> = new Set([
  ...(['isolate', 'partition', 'oneWay', 'clog', 'reset'] as const),
  ...(['drop', 'duplicate', 'reorder'] as const),
]);
/** Faults that need a running, unpaused process. */
const onPrograms: ReadonlySet<FaultKind> = new Set(['stop', 'kill', 'power', 'pause']);
/** The most space that a `diskFull` fault leaves free. */
const fullBytesMax = 4_096;

export class Nemesis {
  readonly #world: Victims;
  /** The faults injected so far, by kind and number, such as "kill 3". */
  readonly injected: string[] = [];
  #ended = false;

  constructor(world: Victims) {
    this.#world = world;
  }

  start(): void {
    const { options, prng, verdicts } = this.#world;
    for (const kind of faultKinds) {
      const meanMs = options.everyMs[kind];
      if (meanMs === undefined) continue;
      this.repeat(kind, prng.fork(`fault ${kind}`), meanMs, (own) => {
        if (this.#inject(kind, own)) verdicts.count(`fault ${kind}`);
      });
    }
  }

  /**
   * Calls `inject` at random intervals that average `meanMs`, until `heal` is called. Each fault
   * gets its own random stream.
   */
  repeat(kind: string, prng: Prng, meanMs: number, inject: (own: Prng) => void): void {
    let number = 0;
    const next = (): void => {
      number += 1;
      const name = `${kind} ${number}`;
      if (!this.#world.options.skip.includes(name)) {
        this.injected.push(name);
        inject(prng.fork(String(number)));
      }
      this.later(meanMs * 2 * prng.next(), next);
    };
    this.later(meanMs * 2 * prng.next(), next);
  }

  /** Runs `run` after a delay, unless the faults have been healed by then. */
  later(delayMs: number, run: () => void): void {
    this.#world.later(delayMs, () => {
      if (!this.#ended) run();
    });
  }

  /** Stops injecting faults, heals the network and the disks, and resumes or restarts the machines. */
  heal(): void {
    this.#ended = true;
    this.#world.network.heal();
    for (const machine of this.#world.machines) {
      machine.disk.heal();
      if (machine.process?.paused === true) machine.process.resume();
      machine.start();
    }
  }

  /** Injects one fault. Returns false if it cannot apply, such as killing a machine that is already down. */
  #inject(kind: FaultKind, prng: Prng): boolean {
    const { machines, network, leader, options, loop } = this.#world;
    const drawn = machines[prng.below(machines.length)];
    const victim = prng.next() < 0.4 ? (leader ?? drawn) : drawn;
    if (victim === undefined) return false;
    const others = machines.filter((machine) => machine !== victim);
    const other = others[prng.below(Math.max(1, others.length))] ?? victim;
    if (victim === other && onLinks.has(kind)) return false;
    if (victim.process?.paused !== false && onPrograms.has(kind)) return false;
    const lasting = 50 + 4_000 * prng.next() * prng.next();
    this.#world.tell(`${kind} ${victim.host} for ${Math.round(lasting)} ms`);
    switch (kind) {
      case 'stop':
        victim.stop(() => this.#world.later(this.#ended ? 0 : lasting, () => victim.start()));
        break;
      case 'kill':
      case 'power':
        this.#kill(victim, kind === 'kill' ? 'process' : 'power', lasting);
        break;
      case 'powerAll':
        for (const machine of machines) this.#kill(machine, 'power', lasting * prng.next());
        break;
      case 'pause':
        this.#pause(victim, lasting);
        break;
      case 'isolate':
      case 'partition':
        this.#partition(kind === 'isolate' ? victim : undefined, prng, lasting);
        break;
      case 'oneWay':
        this.#cut(oneWay(victim, prng.next() < 0.4 ? [other] : others, prng), lasting);
        break;
      case 'clog':
        network.clog(victim.host, other.host, loop.now + lasting);
        break;
      case 'reset':
        network.reset(victim.host, other.host);
        break;
      case 'drop':
      case 'duplicate':
      case 'reorder':
        network.disturb(kind, victim.host, other.host, loop.now + lasting);
        break;
      case 'slowDisk':
        victim.disk.slowMs = options.disk.slowMs * prng.next();
        this.later(lasting, () => (victim.disk.slowMs = 0));
        break;
      case 'membership':
        return this.#world.operator.change(prng);
      case 'diskError':
        victim.disk.failOnce(prng.next() < 0.7 ? 'sync' : 'write');
        break;
      case 'diskFull':
        victim.disk.space = Math.floor(fullBytesMax * prng.next());
        this.later(lasting, () => (victim.disk.space = undefined));
        break;
      case 'damage':
        return this.#damage(prng, lasting);
      case 'clock':
        this.#world.stepClock(victim, 7_200_000 * (prng.next() - 0.5));
        break;
      default:
        kind satisfies never;
    }
    return true;
  }

  #kill(machine: Machine, how: 'process' | 'power', lasting: number): void {
    if (machine.process === undefined) return;
    machine.kill(how);
    machine.isOff = how === 'power';
    this.later(lasting, () => machine.start());
  }

  /**
   * Corrupts or wipes a disk. It is always the first machine's disk, so the other members still
   * have whatever it loses.
   */
  #damage(prng: Prng, lasting: number): boolean {
    const [machine] = this.#world.machines;
    if (machine?.process === undefined) return false;
    const wiped = prng.next() < 0.2;
    const { isKnown } = machine;
    this.#kill(machine, 'power', lasting);
    this.#world.tell(`${machine.host}: ${wiped ? 'disk wiped' : machine.disk.damage(prng)}`);
    if (wiped) machine.disk.wipe();
    machine.damaged = true;
    // A wiped member restarts under its old ID only if the other members know it, and so can reject it.
    machine.forgot ||= wiped && isKnown;
    machine.broken = wiped && !machine.forgot;
    return true;
  }

  #pause(machine: Machine, lasting: number): void {
    const { process } = machine;
    if (process === undefined || process.paused) return;
    process.pause();
    this.#world.network.quiet(process);
    this.later(lasting, () => process.resume());
  }

  /**
   * Isolates one machine, or splits the cluster in two, sometimes with a bridge machine that can
   * reach both sides.
   */
  #partition(alone: Machine | undefined, prng: Prng, lasting: number): void {
    const { machines } = this.#world;
    const bridge = prng.next() < 0.3 ? machines[prng.below(machines.length)] : undefined;
    const side = new Map(
      machines.map((machine) => {
        const apart = alone === undefined ? prng.next() < 0.5 : machine === alone;
        return [machine, machine === bridge && alone === undefined ? undefined : apart];
      }),
    );
    const cuts: [Machine, Machine][] = [];
    for (const [from, here] of side) {
      for (const [to, there] of side) {
        if (here !== undefined && there !== undefined && here !== there) cuts.push([from, to]);
      }
    }
    this.#cut(cuts, lasting);
  }

  #cut(links: readonly (readonly [Machine, Machine])[], lasting: number): void {
    const { network } = this.#world;
    for (const [from, to] of links) network.cut(from.host, to.host);
    this.later(lasting, () => {
      for (const [from, to] of links) network.join(from.host, to.host);
    });
  }
}

/** Returns either the links from `target` to `others`, or the links from `others` to `target`. */
function oneWay(
  victim: Machine,
  others: readonly Machine[],
  prng: Prng,
): readonly (readonly [Machine, Machine])[] {
  const isDeaf = prng.next() < 0.5;
  return others.map((other) => (isDeaf ? [other, victim] : [victim, other]));
}
