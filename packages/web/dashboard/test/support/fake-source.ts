// A fake cluster without processes. It performs every action immediately and emits the same updates
// as a daemon. Tests can also set any status and emit any event.
import type {
  ClientOptions,
  ClusterEvent,
  ClusterUpdate,
  ClusterPlan,
  ClusterStatus,
  Fault,
  FaultRecord,
  FleetStatus,
  ClusterEventData,
  HealTarget,
  LogLine,
  RequestFaultStatus,
  NodeAccess,
  NodeAction,
  NodeStatus,
  EventHistory,
  WriteRates,
  WatchOptions,
} from '@corral/cluster';
import { EtcdClient } from '@corral/etcd-client';
import { ClusterError } from '@corral/kit';
import { getAffectedNodes } from '@corral/check/faults';
import type { ClusterSource } from '../../src/index.js';
import { fakeNode, applyFaults } from './fake-nodes.js';

const startedAt = Date.parse('2026-01-01T12:00:00Z');

export class FakeSource implements ClusterSource {
  readonly name = 'fake';
  readonly plan: ClusterPlan;
  /** All emitted events. A test may remove the oldest ones, but must leave at least one. */
  readonly history: ClusterEvent[] = [];
  /** The log lines of all nodes. Readers also receive lines that are appended later. */
  readonly logLines: LogLine[] = [];
  fleetStatus: FleetStatus = { nodes: [], units: [] };
  /** The timestamp of the next event, in Unix milliseconds. */
  now = startedAt;
  /** All request faults by ID, both pending and finished. */
  readonly requestFaults = new Map<number, RequestFaultStatus>();
  readonly requests: ClusterSource['requests'] = {
    fail: (request) => {
      const id = this.requestFaults.size + 1;
      const requestFault = { id, ...request, hit: null, problem: null, unwatched: 0 };
      this.requestFaults.set(id, requestFault);
      return Promise.resolve(requestFault);
    },
    look: (id) => Promise.resolve(this.requestFaults.get(id)),
    forget: () => {
      for (const [id, requestFault] of this.requestFaults) {
        this.requestFaults.set(id, { ...requestFault, problem: 'undone' });
      }
      return Promise.resolve();
    },
  };
  #status: ClusterStatus;
  #faults: readonly FaultRecord[] = [];
  #lastFaultId = 0;
  readonly #listeners = new Set<(update: ClusterUpdate | Error) => void>();

  constructor({ central = 3, workers = 2 } = {}) {
    const nodes = Array.from({ length: central + workers }, (_, index) =>
      index < central
        ? fakeNode(`n${index + 1}`, 'central', index)
        : fakeNode(`w${index - central + 1}`, 'worker', index),
    );
    this.plan = createPlan(this.name, nodes);
    this.#status = {
      schema: 1,
      name: this.name,
      runtime: 'process',
      discovery: null,
      ...applyFaults({ nodes, leader: 'n1' }, []),
      timings: { total: 1_200, steps: [] },
    };
  }

  get watcherCount(): number {
    return this.#listeners.size;
  }

  status(): Promise<ClusterStatus> {
    return Promise.resolve(this.#status);
  }

  faults(): Promise<readonly FaultRecord[]> {
    return Promise.resolve(this.#faults);
  }

  async inject(
    spec: Fault,
    { forMs = 0 }: { readonly forMs?: number } = {},
  ): Promise<FaultRecord | undefined> {
    for (const name of getAffectedNodes(spec)) this.#findNode(name);
    if (spec.kind === 'reset') {
      this.emit({ kind: 'fault', fault: null, spec });
      return undefined;
    }
    const id = (this.#lastFaultId += 1);
    const since = new Date(this.now).toISOString();
    const until = forMs === 0 ? null : new Date(this.now + forMs).toISOString();
    const record = { id, spec, since, until };
    this.#faults = [...this.#faults, record];
    this.emit({ kind: 'fault', fault: id, spec });
    this.#recomputeStatus();
    return Promise.resolve(record);
  }

  heal({ id, node }: HealTarget = {}): Promise<ClusterStatus> {
    const matches = (fault: FaultRecord): boolean =>
      (id === undefined || fault.id === id) &&
      (node === undefined || getAffectedNodes(fault.spec).includes(node));
    const healed = this.#faults.filter(matches);
    this.#faults = this.#faults.filter((fault) => !healed.includes(fault));
    for (const fault of healed) this.emit({ kind: 'healed', fault: fault.id, spec: fault.spec });
    this.#recomputeStatus();
    return this.status();
  }

  async act(name: string, action: NodeAction): Promise<ClusterStatus> {
    const updatedNode = {
      ...this.#findNode(name),
      state: action === 'stop' ? 'stopped' : 'running',
    } as const;
    const nodes = this.#status.nodes.map((node) => (node.name === name ? updatedNode : node));
    this.#status = { ...this.#status, nodes };
    this.emit({ kind: 'order', node: name, action });
    this.#recomputeStatus();
    return this.status();
  }

  async *watch({ after, signal }: WatchOptions = {}) {
    const queue: (ClusterUpdate | Error)[] = [{ kind: 'status', ...this.#snapshot() }];
    const backlog = after === undefined ? [] : this.history.filter(({ id }) => id > after);
    const firstId = this.history[0]?.id ?? 1;
    if (after !== undefined && after > 0 && after < firstId - 1) {
      queue.push({ kind: 'missed', first: firstId });
    }
    queue.push(...backlog.map((event) => ({ kind: 'event', event }) as const));
    let wake = (): void => undefined;
    const listener = (update: ClusterUpdate | Error): void => {
      queue.push(update);
      wake();
    };
    const onAbort = (): void => wake();
    this.#listeners.add(listener);
    signal?.addEventListener('abort', onAbort);
    try {
      while (signal?.aborted !== true) {
        const update = queue.shift();
        if (update instanceof Error) throw update;
        if (update === undefined) await new Promise<void>((resolve) => (wake = resolve));
        else yield update;
      }
    } finally {
      this.#listeners.delete(listener);
      signal?.removeEventListener('abort', onAbort);
    }
  }

  events(after = 0): Promise<EventHistory> {
    const events = this.history.filter(({ id }) => id > after);
    return Promise.resolve({ events, isWhole: true });
  }

  resolve(target: string): Promise<NodeStatus> {
    return Promise.resolve().then(() => this.#findNode(target));
  }

  client({ timeoutMs = 10_000 }: ClientOptions = {}): Promise<EtcdClient> {
    const endpoints = this.#status.nodes[0]?.clientUrls ?? [];
    return Promise.resolve(new EtcdClient({ endpoints, timeoutMs }));
  }

  /** Points every node's client URL at `url`. */
  useStore(url: string): void {
    this.updateStatus({
      nodes: this.#status.nodes.map((node) => ({ ...node, clientUrls: [url] })),
    });
  }

  fleet() {
    return { status: () => Promise.resolve(this.fleetStatus) };
  }

  /** Supports only reading logs. */
  access({ name }: Pick<NodeStatus, 'name'>): NodeAccess {
    const lines = this.logLines;
    const logs: Pick<NodeAccess, 'node' | 'loggedUnits' | 'log'> = {
      node: name,
      loggedUnits: () => Promise.resolve(['etcd2.service']),
      log: () => {
        let position = 0;
        const next = (): Promise<readonly LogLine[]> => {
          const newLines = lines.slice(position);
          position = lines.length;
          return Promise.resolve(newLines.filter(({ node }) => node === name));
        };
        return {
          seen: true,
          next,
          more: next,
          remainder: () => [],
          close: () => undefined,
        };
      },
    };
    return logs as NodeAccess;
  }

  emit(eventData: ClusterEventData): ClusterEvent {
    const event = { ...eventData, id: (this.history.at(-1)?.id ?? 0) + 1, at: this.now };
    this.history.push(event);
    this.#broadcast({ kind: 'event', event });
    return event;
  }

  emitRates(rates: Omit<WriteRates, 'at'>): void {
    this.#broadcast({ kind: 'rates', rates: { at: this.now, ...rates } });
  }

  updateStatus(status: Partial<ClusterStatus>): void {
    this.#status = { ...this.#status, ...status };
    this.#broadcast({ kind: 'status', ...this.#snapshot() });
  }

  /** Fails all watches, as if the daemon had exited. */
  stopDaemon(): void {
    this.#broadcast(
      new ClusterError('E_KEEPER_GONE', 'no daemon is running for the cluster "fake"'),
    );
  }

  #broadcast(update: ClusterUpdate | Error): void {
    for (const listener of this.#listeners) listener(update);
  }

  #snapshot() {
    return { status: this.#status, faults: this.#faults };
  }

  #findNode(name: string): NodeStatus {
    const { nodes } = this.#status;
    const node = nodes.find((candidate) => candidate.name === name);
    if (node !== undefined) return node;
    const names = nodes.map((candidate) => candidate.name).join(' ');
    throw new ClusterError('E_UNKNOWN_NODE', `no node "${name}" in "fake". Nodes: ${names}`);
  }

  #recomputeStatus(): void {
    const previousLeader = this.#status.leader;
    const health = applyFaults(this.#status, this.#faults);
    this.updateStatus(health);
    const { leader, nodes } = health;
    if (leader === null || leader === previousLeader) return;
    const follower = nodes.find(({ raft }) => raft?.role === 'follower')?.name ?? leader;
    const lostLeader = previousLeader === null ? {} : { about: previousLeader };
    this.emit({
      kind: 'election',
      term: nodes.find(({ name }) => name === leader)?.raft?.term ?? 0,
      leader,
      before: previousLeader,
      waitedMs: 21,
      steps: [
        { at: this.now, node: leader, did: 'lost-leader', ...lostLeader },
        { at: this.now + 9, node: leader, did: 'stood' },
        { at: this.now + 14, node: follower, did: 'voted', about: leader },
        { at: this.now + 21, node: leader, did: 'won' },
      ],
    });
  }
}

function createPlan(name: string, nodes: readonly NodeStatus[]): ClusterPlan {
  return {
    schema: 1,
    meeting: { by: 'file' },
    name,
    runtime: 'process',
    number: 1,
    discoveryPort: 0,
    token: 'a1b2',
    publicTokens: [],
    createdAt: new Date(startedAt).toISOString(),
    size: nodes.filter(({ role }) => role === 'central').length,
    nodes: nodes.map((node, index) => ({
      name: node.name,
      role: node.role,
      address: node.address,
      hostname: node.hostname,
      number: index + 1,
      machineId: node.name.padEnd(32, '0'),
      cloudConfig: { file: 'cloud-config.yaml', text: '#cloud-config\n' },
      environment: {},
    })),
  };
}
