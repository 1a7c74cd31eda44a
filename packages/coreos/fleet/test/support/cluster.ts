// A registry that tests fill with machines and units, in the way that the engine and agents write them.
import type { EtcdClient } from '@corral/etcd-client';
import { RecordingLog } from '@corral/kit/testing';
import { ClaimStore } from '../../src/registry/claim-store.js';
import { Placements } from '../../src/registry/placements.js';
import { AgentRegistry } from '../../src/registry/agent-registry.js';
import { Registry } from '../../src/registry/registry.js';
import type { Machine, TargetState, UnitState } from '../../src/model/snapshot.js';
import { parseUnitText } from '../../src/model/unit-text.js';

export const sleepText = '[Service]\nExecStart=/bin/sleep 1000\n';

let clusterCount = 0;

export class TestCluster {
  readonly prefix: string;
  readonly log = new RecordingLog();
  readonly registry: Registry;
  readonly claims: ClaimStore;
  readonly etcd: EtcdClient;
  readonly #placements: Placements;

  constructor(etcd: EtcdClient) {
    clusterCount += 1;
    this.prefix = `/cluster-${clusterCount}/`;
    this.etcd = etcd;
    this.registry = new Registry({ etcd, prefix: this.prefix, logger: this.log });
    this.claims = new ClaimStore({ etcd, prefix: this.prefix });
    this.#placements = new Placements({ etcd, prefix: this.prefix });
  }

  submit(name: string, targetState: TargetState = 'inactive', text = sleepText): Promise<void> {
    return this.registry.createUnit({ name, options: parseUnitText(text), targetState });
  }

  async addMachine(id: string, overrides: Partial<Machine> = {}): Promise<void> {
    const machine = {
      id,
      publicIp: '10.0.0.1',
      metadata: new Map([['region', 'eu']]),
      isEngineDisabled: false,
      version: 'v1.0.0',
      ...overrides,
    };
    await this.agent(id).announce(machine);
  }

  agent(machineId: string): AgentRegistry {
    return new AgentRegistry({ etcd: this.etcd, prefix: this.prefix, machineId, ttlMs: 3_600_000 });
  }

  place(unit: string, machineId: string): Promise<boolean> {
    return this.#placements.place(unit, machineId);
  }

  unplace(unit: string, machineId: string): Promise<boolean> {
    return this.#placements.remove(unit, machineId);
  }

  /** Publishes a unit's state, as the machine's agent would. */
  async report(unit: string, machineId: string, overrides: Partial<UnitState> = {}): Promise<void> {
    const { file } = (await this.registry.snapshot()).jobs.get(unit) ?? {};
    await this.agent(machineId).report({
      unit,
      machineId,
      loadState: 'loaded',
      activeState: 'active',
      subState: 'running',
      hash: file?.hash ?? '',
      ...overrides,
    });
  }

  /** Sets up a unit that is running on a machine. */
  async run(unit: string, machineId: string, text = sleepText): Promise<void> {
    await this.submit(unit, 'launched', text);
    await this.place(unit, machineId);
    await this.agent(machineId).setLaunched(unit);
    await this.report(unit, machineId);
  }
}
