// A test cluster whose machines each run a real agent, with fake units and a manual clock.
import { basename } from 'node:path';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { FakeUnits } from '@corral/units/testing';
import { vi } from 'vitest';
import { Agent } from '../../src/agent/agent.js';
import { ClaimStore } from '../../src/registry/claim-store.js';
import { Placements } from '../../src/registry/placements.js';
import { ClusterView } from '../../src/registry/cluster-view.js';
import { AgentRegistry } from '../../src/registry/agent-registry.js';
import { Registry } from '../../src/registry/registry.js';
import type { ProbeResult } from '../../src/model/outage.js';
import type { TargetState } from '../../src/model/snapshot.js';
import { TestCluster, sleepText } from './cluster.js';
import { StoreConnection } from './store-connection.js';
import { buildMachine } from './builders.js';

const agentTtlMs = 30_000;

/** Adds restart support to `FakeUnits`, which ignores a start of a running unit. */
class RestartableUnits extends FakeUnits {
  override async command(command: string, unit: string): Promise<string> {
    if (command === 'restart') await this.stop(unit);
    return super.command('start', unit);
  }
}

export type TestMachine = {
  readonly agent: Agent;
  readonly units: FakeUnits;
  readonly connection: StoreConnection;
  readonly log: RecordingLog;
  /** The results that the machine gets when it probes the store's members. */
  readonly store: { probeResults: readonly ProbeResult[] };
  /** Whether the machine has peers, and whether most of them vote for an outage. */
  readonly peers: { hasPeers: boolean; isOutage: boolean };
  /** Simulates a crash of the agent, which leaves its units running. */
  crash(): Promise<void>;
};

export class AgentCluster extends TestCluster {
  readonly clock = new ManualClock();
  readonly #crashFunctions: (() => Promise<void>)[] = [];

  start(
    machineId: string,
    {
      units = new RestartableUnits(),
      metadata = {},
      publicIp = '10.0.0.1',
    }: {
      readonly units?: FakeUnits;
      readonly metadata?: Readonly<Record<string, string>>;
      readonly publicIp?: string;
    } = {},
  ): TestMachine {
    const { prefix, clock } = this;
    const connection = new StoreConnection(this.etcd);
    const log = new RecordingLog();
    const { etcd } = connection;
    const registry = new Registry({ etcd, prefix, logger: log });
    const shared = { etcd, prefix, machineId, registry, clock, logger: log };
    const view = new ClusterView({ ...shared, verifyIntervalMs: 10_000, enableWatches: true });
    const store: TestMachine['store'] = { probeResults: ['silent', 'silent', 'silent'] };
    const storeMembers = {
      isComplete: true,
      refresh: () => Promise.resolve(),
      probeAll: () => Promise.resolve(store.probeResults),
      close: () => undefined,
    };
    const peers = {
      hasPeers: false,
      isOutage: false,
      confirmOutage: (): Promise<number | undefined> =>
        Promise.resolve(peers.isOutage ? clock.now() : undefined),
      recordHeartbeat: () => undefined,
    };
    const agent = new Agent({
      ...shared,
      view,
      units,
      readUnitFile: (path) => {
        const text = units.files.get(basename(path));
        return text === undefined ? Promise.reject(new Error('ENOENT')) : Promise.resolve(text);
      },
      ttlMs: agentTtlMs,
      claims: new ClaimStore(shared),
      placements: new Placements(shared),
      storeMembers,
      peers,
      fenceStorage: { ageMs: () => undefined, keep: () => undefined },
      machine: () => ({ ...buildMachine(machineId, metadata), publicIp }),
      presence: new AgentRegistry({ etcd, prefix, machineId, ttlMs: agentTtlMs }),
    });
    const crash = async (): Promise<void> => {
      connection.isCut = true;
      await view.close();
      await agent.abandon();
    };
    this.#crashFunctions.push(crash);
    return { agent, units, connection, log, store, peers, crash };
  }

  async launch(
    name: string,
    { on, text = '', state = 'launched' }: { on?: string; text?: string; state?: TargetState } = {},
  ): Promise<void> {
    await this.submit(name, state, sleepText + text);
    if (on !== undefined) await this.place(name, on);
  }

  async advanceUntil(assertion: () => void | Promise<void>): Promise<void> {
    await vi.waitFor(
      async () => {
        await this.clock.advance(100);
        await assertion();
      },
      // On a busy machine, one simulated minute can take several real seconds.
      { timeout: 30_000, interval: 10 },
    );
  }

  /** Advances the clock by `ms`, letting the requests on `connections` finish after each step. */
  async advance(ms: number, ...connections: readonly StoreConnection[]): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 500) {
      await this.clock.advance(500);
      for (const connection of connections) await connection.waitUntilIdle();
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#crashFunctions.splice(0).map((crash) => crash()));
  }
}
