// An in-memory cluster for rollout tests. Keywords in the code that a node receives control how its
// store behaves:
// - "lags": never applies another entry.
// - "dies": exits shortly after it starts.
// - "splits": leaves the whole cluster without a leader.
// - "process.exit(1)": does not start at all.
import { ManualClock } from '@corral/kit/testing';
import { findComponent } from '../../../src/model/installation/components.js';
import { addHashAndSourceMap } from '../../../src/model/installation/code-files.js';
import { rollOutCode } from '../../../src/daemon/dev/code-rollout.js';
import type { CodeRolloutReport } from '../../../src/daemon/dev/code-rollout.js';
import type { RolloutEvent, RolloutEnvironment } from '../../../src/daemon/rollout/environment.js';
import type { ClusterPlan, NodePlan } from '../../../src/model/plan/cluster-plan.js';
import type { NodeStopResult, NodeInfo } from '../../../src/model/runtime/runtime.js';
import { assessHealth } from '../../../src/model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

class AutoAdvancingClock extends ManualClock {
  override sleep(delayMs: number): Promise<void> {
    return this.advance(delayMs);
  }
}

class FakeNode extends MemoryNode {
  override readonly clientUrls = ['http://store'];
  runsInstalledCode = (): boolean => false;
  /** Called on every start, stop and unit restart. */
  onEvent: (event: string) => void = () => undefined;
  onInspect: () => Promise<void> = () => Promise.resolve();
  /** A crashed store stays down until its unit is restarted. */
  crashed = false;
  #inspectCount = 0;

  override async start(): Promise<void> {
    this.onEvent(`start ${this.plan.name}`);
    await super.start();
  }

  override async stop(): Promise<NodeStopResult> {
    this.onEvent(`stop ${this.plan.name}`);
    return super.stop();
  }

  override async restartUnit(unit: string, stopMode?: 'stop' | 'kill'): Promise<void> {
    this.onEvent(`${stopMode === 'kill' ? 'kill and ' : ''}restart ${unit} ${this.plan.name}`);
    this.#inspectCount = 0;
    this.crashed = false;
    await super.restartUnit(unit);
  }

  override async inspect(): Promise<NodeInfo> {
    await this.onInspect();
    const info = await super.inspect();
    this.#inspectCount += 1;
    const isDead = this.code?.includes('dies') === true && this.#inspectCount > 1;
    return isDead ? { ...info, pid: null } : info;
  }
}

export class FakeCluster {
  readonly events: string[] = [];
  readonly rolloutEvents: RolloutEvent[] = [];
  readonly clock = new AutoAdvancingClock();
  readonly #nodes: readonly FakeNode[];
  readonly #abortController = new AbortController();
  leader = 'n1';
  /** For each member, the number of further status polls in which it is reported as slow. */
  readonly slowPolls = new Map<string, number>();
  /** For each node, how many start and stop commands it has received from outside the rollout. */
  readonly commandCounts = new Map<string, number>();
  readonly unresponsiveWorkers = new Set<string>();
  /** The nodes that are paused in a debugger. */
  readonly pausedNodes = new Set<string>();
  readonly faults = new Map<string, readonly string[]>();

  readonly plan: ClusterPlan;

  private constructor(plan: ClusterPlan, nodes: readonly FakeNode[]) {
    this.plan = plan;
    this.#nodes = nodes;
  }

  static async start(central = 3, workers = 2): Promise<FakeCluster> {
    const dir = createTempDir();
    const plan = testPlan({ name: 'm', central, workers });
    const nodes = plan.nodes.map((node: NodePlan) => new FakeNode(node, dir));
    const cluster = new FakeCluster(plan, nodes);
    for (const node of nodes) {
      await node.start();
      node.onEvent = (event) => cluster.#onEvent(node, event);
    }
    return cluster;
  }

  node(name: string): FakeNode {
    const node = this.#nodes.find(({ plan }) => plan.name === name);
    if (node === undefined) throw new Error(`no ${name}`);
    return node;
  }

  /** Installs and runs `code` on a node, then clears the recorded events. */
  async install(name: string, code: string): Promise<void> {
    await this.rollOut(code, [name]);
    this.events.length = 0;
    this.rolloutEvents.length = 0;
  }

  get rolloutEnvironment(): RolloutEnvironment {
    let lastStates = new Map<string, NodeStatus['state']>();
    return {
      getHandle: (name) => this.node(name),
      status: async () => {
        const status = await this.status();
        lastStates = new Map(status.nodes.map(({ name, state }) => [name, state]));
        return status;
      },
      quickStatus: async () => {
        const status = await this.status();
        const nodes = status.nodes.map((node) => ({
          ...node,
          state: lastStates.get(node.name) ?? node.state,
        }));
        return { ...status, nodes };
      },
      isServing: ({ plan }) => Promise.resolve(!this.unresponsiveWorkers.has(plan.name)),
      requireBootable: () => undefined,
      actionCount: (name) => this.commandCounts.get(name) ?? 0,
      debuggers: {
        listPaused: () => [...this.pausedNodes],
        whileDetached: (_node, work) => work(),
      },
      emit: (event) => this.rolloutEvents.push(event),
      clock: this.clock,
      signal: this.#abortController.signal,
    };
  }

  /** An undefined `code` removes the code that was rolled out earlier. */
  rollOut(
    code: string | undefined,
    names?: readonly string[],
    component = 'kv-raft',
  ): Promise<CodeRolloutReport> {
    const text = code === undefined ? undefined : addHashAndSourceMap(code).text;
    return rollOutCode(
      { component: findComponent(component), text, names },
      this.rolloutEnvironment,
    );
  }

  interrupt(): void {
    this.#abortController.abort();
  }

  async status(): Promise<ClusterStatus> {
    const nodes = await Promise.all(this.#nodes.map((node) => this.#nodeStatus(node)));
    const isLeaderless = this.#nodes.some(({ code }) => code?.includes('splits'));
    const hasLeader = !isLeaderless && nodes.some((node) => node.raft?.role === 'leader');
    return {
      schema: 1,
      name: 'm',
      runtime: 'process',
      ...assessHealth(nodes),
      leader: hasLeader ? this.leader : null,
      discovery: null,
      nodes,
      timings: { total: 0, steps: [] },
    };
  }

  /** If the leader stops or restarts its unit, the next member becomes the leader. */
  #onEvent(node: FakeNode, event: string): void {
    this.events.push(event);
    if (node.plan.name !== this.leader || event.startsWith('start')) return;
    const members = this.#nodes.filter(({ plan }) => plan.role === 'central');
    this.leader = members[(members.indexOf(node) + 1) % members.length]?.plan.name ?? '';
  }

  async #nodeStatus(node: FakeNode): Promise<NodeStatus> {
    const { plan, code } = node;
    const info = await MemoryNode.prototype.inspect.call(node);
    const isUp =
      info.pid !== null &&
      info.state === 'running' &&
      !node.crashed &&
      !this.pausedNodes.has(plan.name);
    const isMember = plan.role === 'central' && isUp;
    const isLeaderless = this.#nodes.some((other) => other.code?.includes('splits'));
    const role = isLeaderless ? 'candidate' : plan.name === this.leader ? 'leader' : 'follower';
    const applied = code?.includes('lags') === true ? 3 : 40;
    const slowPollsLeft = this.slowPolls.get(plan.name) ?? 0;
    this.slowPolls.set(plan.name, slowPollsLeft - 1);
    const isSlow = isMember && slowPollsLeft > 0;
    return nodeStatus(plan.name, {
      role: plan.role,
      state: info.state,
      clientUrls: node.clientUrls,
      pid: info.pid,
      faults: this.faults.get(plan.name) ?? [],
      ...(isSlow ? { slowToAnswer: true } : {}),
      raft: isMember && !isSlow ? { role, term: 2, commit: 40, applied } : null,
      units: [
        { name: 'etcd2.service', state: info.pid === null ? 'failed' : 'active' },
        { name: 'fleet.service', state: 'active' },
      ],
    });
  }
}
