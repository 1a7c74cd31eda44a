// A simulated fleet user, who submits units, stops and restarts some of them, and drains machines.
// Each request is retried until it succeeds.
import { EtcdClient } from '@corral/etcd-client';
import { Registry, parseUnitText } from '@corral/fleet';
import type { TargetState } from '@corral/fleet';
import { silentLogger } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { SimProcess } from '../time/process.js';
import { SimClientTransport } from './client-transport.js';
import type { ClientContext } from './client-transport.js';
import { keyPrefix } from './fleet-machine.js';
import type { FleetMachine } from './fleet-machine.js';

export type DesiredUnit = {
  readonly isGlobal: boolean;
  /** If set, the unit may run only on machines in this zone. */
  readonly zone: string | undefined;
  readonly targetState: TargetState;
};

const unitsMax = 12;
const retryMs = 500;

export class FleetUser {
  /** The desired state of each unit. A change appears here once the registry has accepted it. */
  readonly desiredUnits = new Map<string, DesiredUnit>();
  /** A unit appears here before it is submitted, because machines may start it before the user gets a response. */
  readonly globalUnits = new Set<string>();
  /** When the registry last accepted a request to stop each unit. Infinity while a request is in flight. */
  readonly stopRequestTimes = new Map<string, number>();
  readonly #sim: ClientContext;
  readonly #prng: Prng;
  readonly #registry: Registry;
  readonly #process: SimProcess;
  readonly #zones: readonly string[];
  readonly #pauseMs: number;
  #pendingCount = 0;

  constructor(
    sim: ClientContext,
    options: { readonly prng: Prng; readonly zones: readonly string[]; readonly pauseMs: number },
  ) {
    this.#sim = sim;
    this.#prng = options.prng;
    this.#zones = options.zones;
    this.#pauseMs = options.pauseMs;
    const process = sim.spawn({ rate: 1, offsetMs: 0 });
    this.#process = process;
    const etcd = new EtcdClient({
      endpoints: sim.machines.map(({ host }) => `http://${host}:2379`),
      clock: process,
      exchange: new SimClientTransport(sim, { host: 'user', process }),
    });
    this.#registry = new Registry({ etcd, prefix: keyPrefix, logger: silentLogger });
  }

  /** Whether a change to the registry is in flight. */
  get isBusy(): boolean {
    return this.#pendingCount > 0;
  }

  start(initialUnitCount: number): void {
    void this.#run(initialUnitCount);
  }

  /** Takes a machine out of its zone, for `durationMs` or until the faults end. */
  async drain({ host, metadata }: FleetMachine, durationMs: number): Promise<void> {
    const { loop, options } = this.#sim;
    const setZone = (zone: string | undefined): Promise<void> =>
      this.#retryUntilDone(() => this.#registry.setMachineMetadata(host, 'zone', zone));
    await setZone(undefined);
    await this.#process.sleep(Math.max(0, Math.min(durationMs, options.faultyMs - loop.now)));
    await setZone(metadata.get('zone'));
  }

  async #run(initialUnitCount: number): Promise<void> {
    for (let i = 0; i < initialUnitCount; i += 1) await this.#create();
    const { loop, options } = this.#sim;
    for (;;) {
      await this.#process.sleep(this.#pauseMs * 2 * this.#prng.next());
      if (loop.now > options.faultyMs) return;
      const units = [...this.desiredUnits];
      const [name, desired] = units[this.#prng.below(units.length)] ?? [];
      if (name === undefined || desired === undefined) continue;
      if (units.length < unitsMax && this.#prng.next() < 0.3) await this.#create();
      else await this.#toggle(name, desired);
    }
  }

  async #create(): Promise<void> {
    const name = `u${this.desiredUnits.size + 1}.service`;
    const roll = this.#prng.next();
    const isGlobal = roll < 0.15;
    if (isGlobal) this.globalUnits.add(name);
    const zone = roll > 0.7 ? this.#zones[this.#prng.below(this.#zones.length)] : undefined;
    const rules = [
      ...(isGlobal ? ['Global=true'] : []),
      ...(zone === undefined ? [] : [`MachineMetadata=zone=${zone}`]),
    ];
    const service = '[Service]\nExecStart=/bin/sleep 60\n[X-Fleet]\n';
    let text = `${service}${rules.join('\n')}\n`;
    if (!isGlobal && (roll < 0.3 || roll > 0.9)) {
      // The dependency is only loaded, so systemd starts it, and not fleet.
      const dependency = {
        name: `db-${name}`,
        options: parseUnitText(text),
        targetState: 'loaded',
      } as const;
      await this.#retryUntilDone(() => this.#registry.createUnit(dependency));
      text = `[Unit]\nRequires=${dependency.name}\n${service}MachineOf=${dependency.name}\n`;
    }
    const unit = { name, options: parseUnitText(text), targetState: 'launched' } as const;
    await this.#retryUntilDone(() => this.#registry.createUnit(unit));
    this.desiredUnits.set(name, { isGlobal, zone, targetState: 'launched' });
    this.#sim.log(`the user launches ${name}${isGlobal ? ' on all machines' : ''}`);
  }

  async #toggle(name: string, desired: DesiredUnit): Promise<void> {
    const targetState = desired.targetState === 'launched' ? 'loaded' : 'launched';
    if (targetState === 'loaded') this.stopRequestTimes.set(name, Infinity);
    await this.#retryUntilDone(() => this.#registry.setTargetState(name, targetState));
    if (targetState === 'loaded') this.stopRequestTimes.set(name, this.#sim.loop.now);
    this.desiredUnits.set(name, { ...desired, targetState });
    this.#sim.log(`the user sets the target state of ${name} to ${targetState}`);
  }

  async #retryUntilDone(operation: () => Promise<unknown>): Promise<void> {
    this.#pendingCount += 1;
    for (;;) {
      try {
        await operation();
        break;
      } catch {
        await this.#process.sleep(retryMs);
      }
    }
    this.#pendingCount -= 1;
  }
}
