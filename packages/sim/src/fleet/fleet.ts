// Runs fleet on the simulated cluster, with machines that run the real fleetd, a user and faults.
// It checks that no unit runs on two machines, and that every unit reaches its desired state after
// the faults end.
import type { Nemesis } from '../faults/nemesis.js';
import type { FleetOptions } from '../options/options.js';
import type { UsedCluster } from './exchange.js';
import { startFleetFaults } from './fleet-faults.js';
import { FleetMachine } from './fleet-machine.js';
import { FleetUser } from './fleet-user.js';
import type { Wish } from './fleet-user.js';

const zones = ['a', 'b'];
/** How long a lost machine's units may stay down after its TTL has expired. */
const moveMs = 5_000;

export class FleetCluster {
  readonly #world: UsedCluster;
  readonly #machines: readonly FleetMachine[];
  readonly #user: FleetUser;
  readonly #nemesis: Nemesis;
  readonly #options: FleetOptions;
  /** Whether any fleet fault other than a store outage has been injected. */
  #hasHitMachines = false;
  #losses = 0;

  constructor(world: UsedCluster, nemesis: Nemesis, options: FleetOptions) {
    this.#world = world;
    this.#nemesis = nemesis;
    this.#options = options;
    const { machines, ttlMs, engineIntervalMs = 1_000, isFencing } = options;
    const prng = world.prng.fork('fleet');
    this.#machines = Array.from({ length: machines }, (_, i) => {
      const host = `f${i + 1}`;
      return new FleetMachine(world, {
        host,
        ttlMs,
        engineIntervalMs,
        isFencing,
        prng: prng.fork(host),
        metadata: new Map([['zone', zones[i % zones.length] ?? '']]),
        onUnit: (unit, isActive) => this.#judge(host, unit, isActive),
      });
    });
    this.#user = new FleetUser(world, { prng: prng.fork('user'), zones, pauseMs: ttlMs });
  }

  start(): void {
    for (const machine of this.#machines) machine.boot();
    this.#user.start();
    const { ttlMs, faults: kinds } = this.#options;
    startFleetFaults(this.#nemesis, {
      world: this.#world,
      machines: this.#machines,
      ttlMs,
      kinds,
      onFault: (kind, machine) => {
        this.#hasHitMachines ||= kind !== 'store without majority';
        if (kind === 'machine lost') this.#expectMove(machine);
      },
    });
  }

  /** Boots every machine that is down, and restarts every stopped fleetd. */
  heal(): void {
    for (const machine of this.#machines) machine.boot();
  }

  /** Describes a unit that is not in its desired state, or returns undefined if there is none. */
  unsettled(): string | undefined {
    if (this.#user.isBusy) return 'a change to the fleet registry has not completed';
    for (const [name, wish] of this.#user.wishes) {
      const hosts = this.#hostsOf(name);
      const count = this.#wanted(wish);
      if (hosts.length !== count)
        return `${name} runs on ${hosts.length} machines; expected ${count}`;
    }
    return undefined;
  }

  #wanted({ targetState, isGlobal, zone }: Wish): number {
    if (targetState !== 'launched') return 0;
    const fit = this.#machines.filter(
      ({ metadata }) => zone === undefined || metadata.get('zone') === zone,
    );
    return isGlobal ? fit.length : 1;
  }

  #judge(host: string, unit: string, isActive: boolean): void {
    const { verdicts, options } = this.#world;
    this.#world.tell(`${host} ${isActive ? 'runs' : 'has stopped'} ${unit}`);
    const isWanted = this.#user.wishes.get(unit)?.targetState === 'launched' && !this.#user.isBusy;
    const isUntouched = !this.#hasHitMachines && Object.keys(options.everyMs).length === 0;
    verdicts.expect(
      isActive || !isWanted || !isUntouched,
      'units go on while the store has no majority',
      () => `${unit} stopped on ${host}`,
    );
    if (!isActive) return;
    verdicts.count('unit started');
    const others = this.#hostsOf(unit).filter((other) => other !== host);
    const isGlobal = this.#user.wishes.get(unit)?.isGlobal === true;
    verdicts.expect(
      others.length === 0 || isGlobal,
      'a unit runs on one machine',
      () => `${unit} started on ${host} while it was still running on ${others.join(', ')}`,
    );
  }

  /**
   * Checks that a lost machine's units restart in time. The check applies only if no other kind of
   * fault is enabled and all other machines are up.
   */
  #expectMove(lost: FleetMachine): void {
    const { verdicts, options, loop } = this.#world;
    const { ttlMs, faults } = this.#options;
    const { wishes } = this.#user;
    this.#losses += 1;
    const number = this.#losses;
    const isAlone = faults?.every((kind) => kind === 'machine lost') === true;
    const areUp = this.#machines.every(({ isUp }) => isUp);
    if (!isAlone || !areUp || Object.keys(options.everyMs).length > 0) return;
    const units = [...lost.running].map((unit) => [unit, wishes.get(unit)] as const);
    const lostMs = loop.now;
    this.#world.later(ttlMs + moveMs, () => {
      if (this.#losses !== number || this.#user.isBusy) return;
      for (const [unit, wish] of units) {
        if (wish?.targetState !== 'launched' || wish.isGlobal || wishes.get(unit) !== wish)
          continue;
        verdicts.count('unit of a lost machine');
        verdicts.expect(
          this.#hostsOf(unit).length === 1,
          'units of a lost machine run again in time',
          () => `${unit} is not running anywhere; ${lost.host} was lost at ${lostMs} ms`,
        );
      }
    });
  }

  #hostsOf(unit: string): readonly string[] {
    return this.#machines.flatMap(({ host, running }) => (running.has(unit) ? [host] : []));
  }
}
