// The driver for --driver=etcd, which accesses the registry directly without a fleetd.
import type { EtcdClient } from '@corral/etcd-client';
import { explainUnit } from '../../engine/explain.js';
import type { Explanation } from '../../engine/explain.js';
import type { NewUnit, Registry } from '../../registry/registry.js';
import type { StartRequest, TargetState, UnitState } from '../../model/snapshot.js';
import { allStates, unitView, unitViews } from '../../model/views.js';
import type { MachineView, UnitView } from '../../model/views.js';
import type { FleetDriver } from './driver.js';

export class RegistryDriver implements FleetDriver {
  readonly #registry: Registry;
  readonly #etcd: EtcdClient;

  constructor(registry: Registry, etcd: EtcdClient) {
    this.#registry = registry;
    this.#etcd = etcd;
  }

  async units(): Promise<readonly UnitView[]> {
    return unitViews(await this.#registry.snapshot());
  }

  async unit(name: string): Promise<UnitView | undefined> {
    const snapshot = await this.#registry.snapshot();
    const job = snapshot.jobs.get(name);
    return job === undefined ? undefined : unitView(snapshot, job);
  }

  async states(unit?: string): Promise<readonly UnitState[]> {
    const states = allStates(await this.#registry.snapshot());
    return states.filter((state) => unit === undefined || state.unit === unit);
  }

  async machines(): Promise<readonly MachineView[]> {
    return [...(await this.#registry.assignments()).machines.values()];
  }

  createUnit(unit: NewUnit): Promise<void> {
    return this.#registry.createUnit(unit);
  }

  setTargetState(name: string, state: TargetState): Promise<boolean> {
    return this.#registry.setTargetState(name, state);
  }

  async requestStart(name: string, command: StartRequest['command']): Promise<boolean> {
    return (await this.#registry.startUnit(name, command)) !== undefined;
  }

  destroyUnit(name: string): Promise<boolean> {
    return this.#registry.destroyUnit(name);
  }

  async explain(name: string): Promise<Explanation | undefined> {
    return explainUnit(await this.#registry.snapshot(), name);
  }

  /** Not supported, because the registry holds no status text or logs. */
  report(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  close(): void {
    this.#etcd.close();
  }
}
