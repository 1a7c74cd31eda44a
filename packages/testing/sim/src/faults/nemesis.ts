// The fault injector, named as in Jepsen. Every single fault gets its own random number generator,
// so skipping one fault does not change the others.
import type { Prng } from '@corral/kit';
import type { SimContext, Machine } from '../machine/machine.js';
import { faultKinds } from '../options/options.js';
import type { FaultKind } from '../options/options.js';
import type { Operator } from './operator.js';

/** The parts of the simulation that faults act on, in addition to the machines and the network. */
interface NemesisContext extends SimContext {
  readonly operator: Operator;
}

const linkFaultKinds: ReadonlySet<FaultKind> = new Set([
  ...(['isolate', 'partition', 'oneWay', 'clog', 'reset'] as const),
  ...(['drop', 'duplicate', 'reorder'] as const),
]);
/** Faults that need a running, unpaused process. */
const processFaultKinds: ReadonlySet<FaultKind> = new Set(['stop', 'kill', 'power', 'pause']);
/** The most space that a `diskFull` fault leaves free. */
const nearlyFullBytesMax = 4_096;

export class Nemesis {
  readonly #sim: NemesisContext;
  /** The faults attempted so far, by kind and number, such as "kill 3". Includes those that could not apply. */
  readonly injected: string[] = [];
  #isHealed = false;

  constructor(sim: NemesisContext) {
    this.#sim = sim;
  }

  start(): void {
    const { options, prng, verdicts } = this.#sim;
    for (const kind of faultKinds) {
      const meanMs = options.everyMs[kind];
      if (meanMs === undefined) continue;
      this.repeat(kind, prng.fork(`fault ${kind}`), meanMs, (faultPrng) => {
        if (this.#inject(kind, faultPrng)) verdicts.count(`fault ${kind}`);
      });
    }
  }

  /**
   * Calls `inject` at random intervals that average `meanMs`, until `heal` is called. Each call
   * gets its own random number generator.
   */
  repeat(kind: string, prng: Prng, meanMs: number, inject: (faultPrng: Prng) => void): void {
    let faultNumber = 0;
    const next = (): void => {
      faultNumber += 1;
      const name = `${kind} ${faultNumber}`;
      if (!this.#sim.options.skip.includes(name)) {
        this.injected.push(name);
        inject(prng.fork(String(faultNumber)));
      }
      this.schedule(meanMs * 2 * prng.next(), next);
    };
    this.schedule(meanMs * 2 * prng.next(), next);
  }

  /** Runs `run` after a delay, unless the faults have been healed by then. */
  schedule(delayMs: number, run: () => void): void {
    this.#sim.schedule(delayMs, () => {
      if (!this.#isHealed) run();
    });
  }

  /** Stops injecting faults, heals the network and the disks, and resumes or restarts the machines. */
  heal(): void {
    this.#isHealed = true;
    this.#sim.network.heal();
    for (const machine of this.#sim.machines) {
      machine.disk.heal();
      if (machine.process?.paused === true) machine.process.resume();
      machine.start();
    }
  }

  /** Injects one fault. Returns false if it cannot apply, such as killing a machine that is already down. */
  #inject(kind: FaultKind, prng: Prng): boolean {
    const { machines, network, leader, options, loop } = this.#sim;
    const randomMachine = machines[prng.below(machines.length)];
    const target = prng.next() < 0.4 ? (leader ?? randomMachine) : randomMachine;
    if (target === undefined) return false;
    const others = machines.filter((machine) => machine !== target);
    const other = others[prng.below(Math.max(1, others.length))] ?? target;
    if (target === other && linkFaultKinds.has(kind)) return false;
    if (target.process?.paused !== false && processFaultKinds.has(kind)) return false;
    const durationMs = 50 + 4_000 * prng.next() * prng.next();
    this.#sim.log(`${kind} ${target.host} for ${Math.round(durationMs)} ms`);
    switch (kind) {
      case 'stop':
        target.stop(() =>
          this.#sim.schedule(this.#isHealed ? 0 : durationMs, () => target.start()),
        );
        break;
      case 'kill':
      case 'power':
        this.#kill(target, kind === 'kill' ? 'process' : 'power', durationMs);
        break;
      case 'powerAll':
        for (const machine of machines) this.#kill(machine, 'power', durationMs * prng.next());
        break;
      case 'pause':
        this.#pause(target, durationMs);
        break;
      case 'isolate':
      case 'partition':
        this.#partition(kind === 'isolate' ? target : undefined, prng, durationMs);
        break;
      case 'oneWay':
        this.#cut(pickOneWayLinks(target, prng.next() < 0.4 ? [other] : others, prng), durationMs);
        break;
      case 'clog':
        network.clog(target.host, other.host, loop.now + durationMs);
        break;
      case 'reset':
        network.reset(target.host, other.host);
        break;
      case 'drop':
      case 'duplicate':
      case 'reorder':
        network.addFrameFault(kind, target.host, other.host, loop.now + durationMs);
        break;
      case 'slowDisk':
        target.disk.slowMs = options.disk.slowMs * prng.next();
        this.schedule(durationMs, () => (target.disk.slowMs = 0));
        break;
      case 'membership':
        return this.#sim.operator.changeMembership(prng);
      case 'diskError':
        target.disk.failOnce(prng.next() < 0.7 ? 'sync' : 'write');
        break;
      case 'diskFull':
        target.disk.freeBytes = Math.floor(nearlyFullBytesMax * prng.next());
        this.schedule(durationMs, () => (target.disk.freeBytes = undefined));
        break;
      case 'damage':
        return this.#damage(prng, durationMs);
      case 'clock':
        this.#sim.stepClock(target, 7_200_000 * (prng.next() - 0.5));
        break;
      default:
        kind satisfies never;
    }
    return true;
  }

  #kill(machine: Machine, mode: 'process' | 'power', durationMs: number): void {
    if (machine.process === undefined) return;
    machine.kill(mode);
    machine.isOff = mode === 'power';
    this.schedule(durationMs, () => machine.start());
  }

  /**
   * Corrupts or wipes a disk. Only the first machine is ever damaged, so the other members always
   * have the data that it loses.
   */
  #damage(prng: Prng, durationMs: number): boolean {
    const [machine] = this.#sim.machines;
    if (machine?.process === undefined) return false;
    const wiped = prng.next() < 0.2;
    const { isKnownToPeers } = machine;
    this.#kill(machine, 'power', durationMs);
    this.#sim.log(`${machine.host}: ${wiped ? 'disk wiped' : machine.disk.damage(prng)}`);
    if (wiped) machine.disk.wipe();
    machine.damaged = true;
    // A wiped member that its peers know restarts under its old ID, and they should reject it. If
    // they do not know it, they cannot detect the data loss, so the operator replaces it.
    machine.lostData ||= wiped && isKnownToPeers;
    machine.needsReplacement = wiped && !machine.lostData;
    return true;
  }

  #pause(machine: Machine, durationMs: number): void {
    const { process } = machine;
    if (process === undefined || process.paused) return;
    process.pause();
    this.#sim.network.onProcessPause(process);
    this.schedule(durationMs, () => process.resume());
  }

  /**
   * Isolates one machine, or splits the cluster in two, sometimes with a bridge machine that can
   * reach both sides.
   */
  #partition(isolated: Machine | undefined, prng: Prng, durationMs: number): void {
    const { machines } = this.#sim;
    const bridge = prng.next() < 0.3 ? machines[prng.below(machines.length)] : undefined;
    const sides = new Map(
      machines.map((machine) => {
        const side = isolated === undefined ? prng.next() < 0.5 : machine === isolated;
        return [machine, machine === bridge && isolated === undefined ? undefined : side];
      }),
    );
    const cuts: [Machine, Machine][] = [];
    for (const [from, fromSide] of sides) {
      for (const [to, toSide] of sides) {
        if (fromSide !== undefined && toSide !== undefined && fromSide !== toSide)
          cuts.push([from, to]);
      }
    }
    this.#cut(cuts, durationMs);
  }

  #cut(links: readonly (readonly [Machine, Machine])[], durationMs: number): void {
    const { network } = this.#sim;
    for (const [from, to] of links) network.cut(from.host, to.host);
    this.schedule(durationMs, () => {
      for (const [from, to] of links) network.restore(from.host, to.host);
    });
  }
}

function pickOneWayLinks(
  target: Machine,
  others: readonly Machine[],
  prng: Prng,
): readonly (readonly [Machine, Machine])[] {
  const isInbound = prng.next() < 0.5;
  return others.map((other) => (isInbound ? [other, target] : [target, other]));
}
