// The fleet workload. It runs real fleetd instances and a simulated user against the cluster, while
// injecting faults. It checks that only global units run on more than one machine, and that every
// unit reaches its desired state after the faults end.
import type { Nemesis } from '../faults/nemesis.js';
import type { FleetOptions } from '../options/options.js';
import type { ClientContext } from './client-transport.js';
import { startFleetFaults } from './fleet-faults.js';
import { FleetMachine } from './fleet-machine.js';
import { FleetUser } from './fleet-user.js';
import type { DesiredUnit } from './fleet-user.js';
import { scheduleOutage } from './scripted-outage.js';

const zones = ['a', 'b'];
const initialUnitCount = 6;
/** How long a lost machine's units may stay down after its TTL has expired. */
const rescheduleTimeoutMs = 5_000;
/** How long a requested stop may take. It can end after the user has started the unit again. */
const stopDelayMaxMs = 1_500;

export class FleetWorkload {
  readonly #sim: ClientContext;
  readonly #machines: readonly FleetMachine[];
  readonly #user: FleetUser;
  readonly #nemesis: Nemesis;
  readonly #options: FleetOptions;
  /** The machine on which each unit last started. */
  readonly #lastHosts = new Map<string, string>();
  /** Whether any fleet fault other than a store outage has been injected. */
  #hasMachineFault = false;
  #lossCount = 0;

  constructor(sim: ClientContext, nemesis: Nemesis, options: FleetOptions) {
    this.#sim = sim;
    this.#nemesis = nemesis;
    this.#options = options;
    const { machines, ttlMs, engineIntervalMs = 1_000, isFencing, reportsPort = 4002 } = options;
    const prng = sim.prng.fork('fleet');
    this.#machines = Array.from({ length: machines }, (_, i) => {
      const host = `f${i + 1}`;
      return new FleetMachine(sim, {
        host,
        ttlMs,
        engineIntervalMs,
        isFencing,
        reportsPort,
        prng: prng.fork(host),
        findDaemon: (peer) => this.#machines.find((machine) => machine.host === peer)?.daemon,
        metadata: new Map([['zone', zones[i % zones.length] ?? '']]),
        onUnit: (unit, isActive) => this.#checkUnitChange(host, unit, isActive),
      });
    });
    this.#user = new FleetUser(sim, { prng: prng.fork('user'), zones, pauseMs: ttlMs });
  }

  start(): void {
    for (const machine of this.#machines) machine.boot();
    const { machines, ttlMs, faults: kinds, outage, cutOffAtMs } = this.#options;
    this.#user.start(outage === undefined ? initialUnitCount : machines);
    if (outage !== undefined)
      scheduleOutage(this.#nemesis, {
        sim: this.#sim,
        machines: this.#machines,
        kind: outage,
        ttlMs,
      });
    if (cutOffAtMs !== undefined) this.#nemesis.schedule(cutOffAtMs, () => this.#cutOffUnitHosts());
    startFleetFaults(this.#nemesis, {
      sim: this.#sim,
      machines: this.#machines,
      ttlMs,
      kinds,
      drain: (machine, durationMs) => void this.#user.drain(machine, durationMs),
      onFault: (kind, machine) => {
        this.#hasMachineFault ||= kind !== 'store without majority';
        if (kind === 'machine lost') this.#expectReschedule(machine);
      },
    });
  }

  heal(): void {
    for (const machine of this.#machines) {
      machine.firewalledUntilMs = 0;
      machine.boot();
    }
  }

  /** Describes a unit that is not in its desired state, or returns undefined if there is none. */
  findRecoveryProblem(): string | undefined {
    if (this.#user.isBusy) return 'a change to the fleet registry has not completed';
    for (const [name, desired] of this.#user.desiredUnits) {
      const hosts = this.#findHosts(name);
      const count = this.#expectedHostCount(desired);
      if (hosts.length !== count)
        return `${name} runs on ${hosts.length} machines; expected ${count}`;
    }
    return undefined;
  }

  /** Cuts off at most a quarter of the machines, so that they lose the vote and their units must move. */
  #cutOffUnitHosts(): void {
    const unitHosts = this.#machines.filter(({ running }) =>
      [...running].some((unit) => !this.#user.globalUnits.has(unit)),
    );
    for (const { host } of unitHosts.slice(0, Math.floor(this.#machines.length / 4))) {
      this.#sim.log(`${host}: machine cut off until the faults end`);
      this.#hasMachineFault = true;
      for (const member of this.#sim.machines) this.#sim.network.cut(host, member.host);
    }
  }

  #expectedHostCount({ targetState, isGlobal, zone }: DesiredUnit): number {
    if (targetState !== 'launched') return 0;
    const eligible = this.#machines.filter(
      ({ metadata }) => zone === undefined || metadata.get('zone') === zone,
    );
    return isGlobal ? eligible.length : 1;
  }

  #checkUnitChange(host: string, unit: string, isActive: boolean): void {
    const { verdicts, options } = this.#sim;
    this.#sim.log(`${host} ${isActive ? 'runs' : 'has stopped'} ${unit}`);
    const stopRequestAgeMs =
      this.#sim.loop.now - (this.#user.stopRequestTimes.get(unit) ?? -Infinity);
    const shouldRun =
      this.#user.desiredUnits.get(unit)?.targetState === 'launched' &&
      stopRequestAgeMs > stopDelayMaxMs;
    const hasOnlyStoreOutages = !this.#hasMachineFault && Object.keys(options.everyMs).length === 0;
    verdicts.expect(
      isActive || !shouldRun || !hasOnlyStoreOutages,
      'units go on while the store has no majority',
      () => `${unit} stopped on ${host}`,
    );
    if (!isActive) return;
    verdicts.count('unit started');
    const otherHosts = this.#findHosts(unit).filter((other) => other !== host);
    const isGlobal = this.#user.globalUnits.has(unit);
    if (!isGlobal && (this.#lastHosts.get(unit) ?? host) !== host) verdicts.count('unit moved');
    this.#lastHosts.set(unit, host);
    verdicts.expect(
      otherHosts.length === 0 || isGlobal,
      'a unit runs on one machine',
      () => `${unit} started on ${host} while it was still running on ${otherHosts.join(', ')}`,
    );
  }

  /**
   * Checks that a lost machine's units restart in time. The check applies only if no other kind of
   * fault is enabled and all other machines are up.
   */
  #expectReschedule(lostMachine: FleetMachine): void {
    const { verdicts, options, loop } = this.#sim;
    const { ttlMs, faults } = this.#options;
    const { desiredUnits } = this.#user;
    this.#lossCount += 1;
    const lossNumber = this.#lossCount;
    const isOnlyFaultKind = faults?.every((kind) => kind === 'machine lost') === true;
    const areAllUp = this.#machines.every(({ isUp }) => isUp);
    if (!isOnlyFaultKind || !areAllUp || Object.keys(options.everyMs).length > 0) return;
    const units = [...lostMachine.running].map((unit) => [unit, desiredUnits.get(unit)] as const);
    const lostAt = loop.now;
    this.#sim.schedule(ttlMs + rescheduleTimeoutMs, () => {
      if (this.#lossCount !== lossNumber || this.#user.isBusy) return;
      for (const [unit, desired] of units) {
        if (
          desired?.targetState !== 'launched' ||
          desired.isGlobal ||
          desiredUnits.get(unit) !== desired
        )
          continue;
        verdicts.count('unit of a lost machine');
        verdicts.expect(
          this.#findHosts(unit).length === 1,
          'units of a lost machine run again in time',
          () => `${unit} is not running anywhere; ${lostMachine.host} was lost at ${lostAt} ms`,
        );
      }
    });
  }

  #findHosts(unit: string): readonly string[] {
    return this.#machines.flatMap(({ host, running }) => (running.has(unit) ? [host] : []));
  }
}
