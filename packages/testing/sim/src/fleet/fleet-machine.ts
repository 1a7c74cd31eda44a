// A simulated fleet machine. It runs the real fleetd with a fake unit manager instead of systemd,
// and models what happens to both when fleetd or the machine dies.
import { basename } from 'node:path';
import { Fleetd } from '@corral/fleet';
import { silentLogger } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { UnitManager } from '@corral/units';
import { FakeUnits } from '@corral/units/testing';
import { randomClock } from '../time/process.js';
import type { ClockState, SimProcess } from '../time/process.js';
import { SimClientTransport } from './client-transport.js';
import type { ClientContext } from './client-transport.js';
import { SimPeerTransport } from './peer-transport.js';
import type { SimDaemon } from './peer-transport.js';

export const keyPrefix = '/fleet/';
/** The longest time that systemd takes to start or stop a unit. */
const unitLatencyMaxMs = 100;
/** How long a slow fleetd runs between two stalls. */
const timeSliceMs = 20;

type FleetMachineOptions = {
  readonly host: string;
  readonly metadata: ReadonlyMap<string, string>;
  readonly ttlMs: number;
  readonly engineIntervalMs: number;
  readonly isFencing: boolean;
  readonly reportsPort: number;
  readonly prng: Prng;
  /** Returns the fleetd that runs on another machine. */
  readonly findDaemon: (host: string) => SimDaemon | undefined;
  /** Called when a unit such as "web.service" starts or stops. */
  readonly onUnit: (unit: string, isActive: boolean) => void;
};

export class FleetMachine {
  readonly host: string;
  readonly metadata: ReadonlyMap<string, string>;
  /** Until this time of the event loop, a firewall refuses connections to the members. */
  firewalledUntilMs = 0;
  readonly #sim: ClientContext;
  readonly #options: FleetMachineOptions;
  readonly #clock: ClockState;
  /** Undefined while the machine is down. */
  #units: FakeUnits | undefined;
  #running = new Set<string>();
  /**
   * When fleetd last reset its fencing countdown. This survives a restart of fleetd, but is lost
   * when the machine goes down, like everything under /run.
   */
  #fencedFromMs: number | undefined;
  #process: SimProcess | undefined;
  #fleetd: Fleetd | undefined;
  /** As in systemd, a start that is requested during a stop follows that stop. */
  #startRequestCount = 0;

  constructor(sim: ClientContext, options: FleetMachineOptions) {
    const { host, metadata, prng } = options;
    this.host = host;
    this.metadata = metadata;
    this.#sim = sim;
    this.#options = options;
    this.#clock = randomClock(prng, sim.options.clockSpread);
  }

  get running(): ReadonlySet<string> {
    return this.#running;
  }

  get daemon(): SimDaemon | undefined {
    return this.#fleetd && this.#process && { fleetd: this.#fleetd, process: this.#process };
  }

  get isUp(): boolean {
    return this.#units !== undefined;
  }

  boot(): void {
    if (this.#units === undefined) {
      const units = new FakeUnits();
      units.onChange(({ name, activeState }) =>
        this.#onUnitChange(units, name, activeState === 'active'),
      );
      this.#units = units;
    }
    this.startDaemon();
  }

  startDaemon(): void {
    this.#startRequestCount += 1;
    if (this.#process !== undefined || this.#units === undefined) return;
    const { host, metadata, ttlMs, engineIntervalMs, isFencing, prng, findDaemon } = this.#options;
    const process = this.#sim.spawn(this.#clock);
    this.#process = process;
    const machineNumber = Number(host.slice(1));
    const endpoints = this.#sim.machines.map((machine) => `http://${machine.host}:2379`);
    const { files } = this.#units;
    this.#fleetd = new Fleetd({
      config: {
        keyPrefix,
        engineIntervalMs,
        agentTtlMs: ttlMs,
        metadata,
        reportsPort: this.#options.reportsPort,
        isEngineDisabled: false,
        isWatching: true,
        isFencing,
        movesInMinority: false,
        pageLimit: 100,
      },
      etcd: {
        // Rotate the endpoints, so that the machines do not all try the same member first.
        endpoints: [
          ...endpoints.slice(machineNumber % 3),
          ...endpoints.slice(0, machineNumber % 3),
        ],
        timeoutMs: ttlMs / 6,
        clock: process,
        exchange: new SimClientTransport(this.#sim, {
          host,
          process,
          isFirewalled: () => this.#sim.loop.now < this.firewalledUntilMs,
        }),
      },
      peerTransport: new SimPeerTransport(this.#sim.network, { host, process, findDaemon }),
      machineId: host,
      publicIp: () => host,
      units: bindUnitsToProcess(this.#units, process, () => unitLatencyMaxMs * prng.next()),
      readUnitFile: (path) => Promise.resolve(files.get(basename(path)) ?? ''),
      fenceMemory: {
        ageMs: () =>
          this.#fencedFromMs === undefined ? undefined : process.now() - this.#fencedFromMs,
        keep: (ageMs) => void (this.#fencedFromMs = process.now() - ageMs),
      },
      clock: process,
      logger: silentLogger,
    });
  }

  /** Lets fleetd run only briefly between stalls of random length, as on a host that is short of CPU. */
  slowDown(durationMs: number, stallMaxMs: number): void {
    const process = this.#process;
    if (process === undefined || durationMs <= 0) return;
    const stallMs = stallMaxMs * this.#options.prng.next();
    const cycleMs = stallMs + timeSliceMs;
    process.pause();
    this.#sim.schedule(stallMs, () => process.resume());
    this.#sim.schedule(cycleMs, () => this.slowDown(durationMs - cycleMs, stallMaxMs));
  }

  /** Kills fleetd, as with SIGKILL. Its units keep running. */
  killDaemon(): void {
    this.#process?.kill();
    this.#process = undefined;
    this.#fleetd = undefined;
  }

  /** Stops fleetd gracefully, as with SIGTERM. fleetd removes its units from the machine. */
  async stopDaemon(): Promise<void> {
    const process = this.#process;
    const startRequestCount = this.#startRequestCount;
    await this.#fleetd?.close();
    if (this.#process !== process) return;
    this.killDaemon();
    if (this.#startRequestCount > startRequestCount) this.startDaemon();
  }

  /** Powers the machine off, which stops all of its units. */
  kill(): void {
    this.killDaemon();
    this.#units = undefined;
    this.#fencedFromMs = undefined;
    this.#running.clear();
  }

  #onUnitChange(units: FakeUnits, name: string, isActive: boolean): void {
    if (units !== this.#units || this.#running.has(name) === isActive) return;
    if (isActive) this.#running.add(name);
    else this.#running.delete(name);
    this.#options.onUnit(name, isActive);
  }
}

/**
 * Wraps the unit manager for one fleetd process. Each call takes some virtual time, and a dead
 * process neither completes calls nor receives events.
 */
function bindUnitsToProcess(
  units: FakeUnits,
  process: SimProcess,
  delayMs: () => number,
): UnitManager {
  const delayed = <T>(call: () => Promise<T>): Promise<T> =>
    new Promise((resolve, reject) => {
      process.after(delayMs(), () => void call().then(resolve, reject));
    });
  return {
    daemonReload: () => delayed(() => units.daemonReload()),
    enable: (unit) => delayed(() => units.enable(unit)),
    command: (command, unit) =>
      delayed(async () => {
        const dependency = /^Requires=(.+)$/m.exec(units.textOf(unit) ?? '')?.[1];
        if (dependency !== undefined) await units.start(dependency);
        // `FakeUnits` only starts a unit that is stopped, so implement a restart as a stop and a start.
        if (command === 'restart') await units.stop(unit);
        return units.command(command === 'restart' ? 'start' : command, unit);
      }),
    load: (unit, text) => delayed(() => units.load(unit, text)),
    unload: (unit) => delayed(() => units.unload(unit)),
    start: (unit) => delayed(() => units.start(unit)),
    stop: (unit) => delayed(() => units.stop(unit)),
    states: (names) => delayed(() => units.states(names)),
    onChange: (listener) => units.onChange((unit) => void process.after(0, () => listener(unit))),
  };
}
