// A cluster of complete members that run on a manual clock, with an in-memory network and storage.
import { onTestFinished } from 'vitest';
import { seededPrng } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { defaultConfig } from '@corral/raft';
import type { NodeId } from '@corral/raft';
import type { Command } from '@corral/v2-store';
import type { WriteOutcome } from '../../src/member/common/backend.js';
import { EtcdServer } from '../../src/member/etcd-server.js';
import type { EtcdServerOptions } from '../../src/member/etcd-server-options.js';
import type { StateMachine } from '../../src/member/state/machine.js';
import { memberEntry } from './disk/entries.js';
import { MemoryNetwork } from './peer/memory-network.js';
import { MemoryStorage } from './disk/memory-storage.js';

export type TestMember = {
  readonly id: NodeId;
  readonly storage: MemoryStorage;
  readonly server: EtcdServer;
  readonly fatalErrors: unknown[];
  removed: boolean;
};

export const tickMs = 100;

type ClusterOptions = Partial<EtcdServerOptions> & {
  /** Creates a member's v3 state machine, each time the member starts. */
  readonly makeV3?: (id: NodeId, clock: Clock) => StateMachine | undefined;
};

export function setCommand(key: string, value = 'x'): Command {
  const path = `/1/${key}`;
  return { kind: 'set', path, value, dir: false, expiration: undefined, refresh: false };
}

export async function runEventLoop(iterations = 40): Promise<void> {
  for (let i = 0; i < iterations; i += 1) await new Promise((resolve) => setImmediate(resolve));
}

export class TestCluster {
  readonly clock = new ManualClock();
  readonly network = new MemoryNetwork();
  readonly members = new Map<NodeId, TestMember>();
  readonly log = new RecordingLog();
  readonly #ids: readonly NodeId[];
  readonly #options: ClusterOptions;
  #startCount = 0;

  constructor(ids: readonly NodeId[], options: ClusterOptions = {}) {
    this.#ids = ids;
    this.#options = options;
    for (const id of ids) this.start(id);
  }

  /** Pass the `storage` of a killed member to restart it. */
  start(id: NodeId, storage = this.#createBootstrapStorage(id)): TestMember {
    this.#startCount += 1;
    const fatalErrors: unknown[] = [];
    const server = new EtcdServer({
      name: `name-${id}`,
      advertiseClientUrls: [`http://${id}:2379`],
      recovered: storage.recover(),
      seedPeers: this.#ids.map((peer) => ({ id: peer, peerUrls: [`http://${peer}:2380`] })),
      storage,
      makeTransport: (events) =>
        this.network.join(id, events, {
          read: (meta) => storage.readSnapshot(meta),
          create: (meta) => storage.createSnapshot(meta),
        }),
      raft: { ...defaultConfig, random: seededPrng(this.#startCount) },
      tickMs,
      snapshotCount: 10_000,
      strictReconfigCheck: true,
      quorumRead: 'index',
      failover: 'quick',
      session: 1000 * this.#startCount,
      clock: this.clock,
      logger: this.log,
      setLogLevel: () => undefined,
      defer: (run) => void setImmediate(run),
      onFatal: (error) => fatalErrors.push(error),
      onRemoved: () => {
        member.removed = true;
      },
      v3: this.#options.makeV3?.(id, this.clock),
      ...this.#options,
    });
    const member: TestMember = { id, storage, server, fatalErrors, removed: false };
    this.members.set(id, member);
    server.start();
    return member;
  }

  /** Simulates a process crash. Returns the storage, which keeps what was durable. */
  async kill(id: NodeId): Promise<MemoryStorage> {
    const { server, storage } = this.member(id);
    this.members.delete(id);
    this.network.leave(id, 'refused');
    await server.close();
    return storage;
  }

  member(id: NodeId): TestMember {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  async close(): Promise<void> {
    for (const id of [...this.members.keys()]) await this.kill(id);
  }

  /** Advances the clock until `probe` returns a value. Fails after ten simulated seconds. */
  async until<T>(description: string, probe: () => T | undefined): Promise<T> {
    for (let waitedMs = 0; waitedMs < 10_000; waitedMs += tickMs / 2) {
      const result = probe();
      if (result !== undefined) return result;
      await this.clock.advance(tickMs / 2);
      await runEventLoop();
    }
    const raft = [...this.members].map(([id, { server }]) => [id, server.backend.raft]);
    throw new Error(`${description}: timed out after ten seconds; ${JSON.stringify(raft)}`);
  }

  /**
   * Advances the clock until all members agree on a leader, and returns it. The members in `except`
   * are ignored.
   */
  async leader(except: readonly NodeId[] = []): Promise<TestMember> {
    return this.until('an agreed leader', () => {
      const candidates = [...this.members.values()].filter(({ id }) => !except.includes(id));
      const ids = new Set(candidates.map(({ server }) => server.backend.raft.leaderId));
      const [id] = ids;
      if (ids.size !== 1 || id === undefined || except.includes(id)) return undefined;
      return candidates.find((member) => member.id === id);
    });
  }

  /** Waits for a leader, and returns the two followers of a three-member cluster. */
  async followers(): Promise<readonly [TestMember, TestMember]> {
    const leader = await this.leader();
    const [first, second] = [...this.members.values()].filter((member) => member !== leader);
    if (first === undefined || second === undefined) throw new Error('no followers');
    return [first, second];
  }

  /** Advances the clock until `promise` resolves. */
  async waitFor<T>(promise: Promise<T>): Promise<T> {
    let settled: { readonly value: T } | undefined;
    void promise.then((value) => {
      settled = { value };
    });
    const { value } = await this.until('a promise to resolve', () => settled);
    return value;
  }

  write(member: TestMember, key: string, value = 'x'): Promise<WriteOutcome> {
    return member.server.backend.write(setCommand(key, value));
  }

  localValue(member: TestMember, key: string): string | undefined {
    const result = member.server.backend.store.get(`/1/${key}`, {
      recursive: false,
      sorted: false,
    });
    return result.ok ? result.event.node.value : undefined;
  }

  #createBootstrapStorage(id: NodeId): MemoryStorage {
    const entries = this.#ids.map((node, i) => memberEntry(i + 1, node));
    const hardState = { term: 1, vote: undefined, commit: entries.length };
    return new MemoryStorage({ clusterId: 'c1', memberId: id }, entries, hardState);
  }
}

/** Starts a cluster that is closed when the test finishes. */
export function startCluster(ids = ['a1', 'b2', 'c3'], options: ClusterOptions = {}): TestCluster {
  const cluster = new TestCluster(ids, options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export function waitForPublishedNames(cluster: TestCluster, member: TestMember): Promise<true> {
  return cluster.until('published names', () =>
    member.server.backend.members().every(({ name }) => name !== '') ? true : undefined,
  );
}

/**
 * Waits until the cluster accepts membership changes: all members have started, and have been
 * connected for the five seconds that etcd requires.
 */
export async function waitUntilHealthy(cluster: TestCluster, member: TestMember): Promise<void> {
  await waitForPublishedNames(cluster, member);
  const { clock } = cluster;
  const startTime = clock.now();
  await cluster.until('five seconds of connection time', () =>
    clock.now() - startTime > 5_000 ? true : undefined,
  );
}
