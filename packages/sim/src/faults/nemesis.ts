// The faults. Each kind has a stream of chance of its own, and each fault a stream of that, so that
// leaving one out leaves the others as they were.
import type { Prng } from '@corral/kit';
import type { Cluster, Machine } from '../machine/machine.js';
import { faultKinds } from '../options/options.js';
import type { FaultKind } from '../options/options.js';
import type { Operator } from './operator.js';

/** What faults reach besides the machines and their network. */
interface Victims extends Cluster {
  readonly operator: Operator;
  /** The wall clock of a machine is set to another time. */
  stepClock(machine: Machine, byMs: number): void;
}

const onLinks: ReadonlySet<FaultKind> = new Set([
  ...(['isolate', 'partition', 'oneWay', 'clog', 'reset'] as const),
  ...(['drop', 'duplicate', 'reorder'] as const),
]);
/** They befall a program that runs. */
const onPrograms: ReadonlySet<FaultKind> = new Set(['stop', 'kill', 'power', 'pause']);
/** What may still be written to a disk that is about to be full. */
const fullBytesMax = 4_096;

export class Nemesis {
  readonly #world: Victims;
  /** What was done, by name and number. */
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

  /** Injects faults of a kind until all faults end; each gets a stream of chance. */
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

  /** Unless all faults have ended by then. */
  later(delayMs: number, run: () => void): void {
    this.#world.later(delayMs, () => {
      if (!this.#ended) run();
    });
  }

  /** Ends all faults: everybody runs, everything arrives. */
  heal(): void {
    this.#ended = true;
    this.#world.network.heal();
    for (const machine of this.#world.machines) {
      machine.disk.heal();
      if (machine.process?.paused === true) machine.process.resume();
      machine.start();
    }
  }

  /** False when there is nothing that it could befall: who is down cannot be killed. */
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

  /** Always the same machine: whatever it forgets, the others still know. */
  #damage(prng: Prng, lasting: number): boolean {
    const [machine] = this.#world.machines;
    if (machine?.process === undefined) return false;
    const wiped = prng.next() < 0.2;
    const { isKnown } = machine;
    this.#kill(machine, 'power', lasting);
    this.#world.tell(`${machine.host}: ${wiped ? 'disk wiped' : machine.disk.damage(prng)}`);
    if (wiped) machine.disk.wipe();
    machine.damaged = true;
    // It comes back under its old name where the others can tell it not to.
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

  /** Halves, one alone, or a bridge: one machine that both sides still see. */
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

/** The links from a machine to some others, or those from them. */
function oneWay(
  victim: Machine,
  others: readonly Machine[],
  prng: Prng,
): readonly (readonly [Machine, Machine])[] {
  const isDeaf = prng.next() < 0.5;
  return others.map((other) => (isDeaf ? [other, victim] : [victim, other]));
}
