// A fake runtime whose nodes and links exist only in memory, and merely record what is done to them.
import type { DirectedLink } from '@corral/check';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { healthyMachineRule } from '../../src/model/runtime/machine-faults.js';
import type {
  DiskCoverage,
  MachineFaultControl,
  MachineRule,
  PowerLossResult,
} from '../../src/model/runtime/machine-faults.js';
import { cleanStop, healthyLinkRule } from '../../src/model/runtime/runtime.js';
import type {
  DiscoveryHandle,
  LinkProbe,
  LinkRule,
  NodeStopResult,
  NodeInfo,
  NodeHandle,
  NodeRuntime,
  NodeState,
} from '../../src/model/runtime/runtime.js';
import { ClusterError } from '../../src/model/errors.js';
import type {
  RequestFaultSpec,
  RequestFaultOutcome,
  KillLeader,
  RequestFaultInjector,
} from '../../src/model/runtime/request-faults.js';
import type { ClusterPlan, NodePlan, NodeSettings } from '../../src/model/plan/cluster-plan.js';

export class MemoryMachine implements MachineFaultControl {
  rule = healthyMachineRule;
  unsupportedReason: string | undefined;
  readonly seeds: number[] = [];

  getDiskCoverage(): Promise<DiskCoverage> {
    return Promise.resolve({
      disks: [],
      store: this.unsupportedReason === undefined ? 'simulated' : 'none',
    });
  }

  findUnsupportedReason(): Promise<string | undefined> {
    return Promise.resolve(this.unsupportedReason);
  }

  setRule(rule: MachineRule): Promise<void> {
    this.rule = rule;
    return Promise.resolve();
  }

  loseUnsyncedData(seed: number): Promise<PowerLossResult> {
    this.seeds.push(seed);
    return Promise.resolve({ keptWrites: 0, tornWrites: 0, lostWrites: 1 });
  }
}

export class MemoryNode implements NodeHandle {
  readonly cluster = 'memory';
  plan: NodePlan;
  readonly clientUrls: string[] = [];
  readonly peerUrls: readonly string[] = [];
  readonly doorUrls: readonly string[] = [];
  readonly machine = new MemoryMachine();
  state: NodeState = 'stopped';
  startError: Error | undefined;
  /** Units that are slow to stop. If there are any, `stop` blocks until the test calls `finishStop`. */
  slowUnits: readonly string[] = [];
  finishStop: (result: NodeStopResult) => void = () => undefined;
  isStopping = false;
  readonly devDir: string;
  /** The code that the fake etcd last started with. Undefined if it runs the installed code. */
  code: string | undefined;
  pid = 0;
  readonly writtenFiles: { readonly path: string; readonly text: string }[] = [];
  #storeState: 'active' | 'inactive' | 'failed' = 'inactive';
  readonly #log: string[] = [];

  constructor(plan: NodePlan, devRoot = '') {
    this.plan = plan;
    this.devDir = join(devRoot, plan.name, 'dev');
  }

  start(): Promise<void> {
    if (this.startError !== undefined) return Promise.reject(this.startError);
    if (this.state !== 'paused') this.#startStore();
    return this.#setState('running');
  }

  async stop(): Promise<NodeStopResult> {
    const slowStop = new Promise<NodeStopResult>((resolve) => (this.finishStop = resolve));
    this.isStopping = true;
    const result = this.slowUnits.length === 0 ? cleanStop : await slowStop;
    this.isStopping = false;
    await this.#setState('stopped');
    return result;
  }

  stopStoreClients(): Promise<NodeStopResult> {
    return Promise.resolve(cleanStop);
  }

  listStoppingUnits(): Promise<readonly string[]> {
    return Promise.resolve(this.slowUnits);
  }

  async reboot(onStopped?: (result: NodeStopResult) => void): Promise<void> {
    const result = await this.stop();
    onStopped?.(result);
    await this.start();
  }

  kill(): Promise<void> {
    this.finishStop({ killedUnits: [], isKilled: true });
    return this.#setState('killed');
  }

  pause(): Promise<void> {
    if (this.state === 'running') return this.#setState('paused');
    return Promise.reject(new ClusterError('E_FAILED', `${this.plan.name} is ${this.state}`));
  }

  applySettings(settings: NodeSettings): Promise<void> {
    this.plan = { ...this.plan, ...settings };
    return Promise.resolve();
  }

  restartUnit(unit: string): Promise<void> {
    if (unit === 'fleet.service' && this.state === 'running') return Promise.resolve();
    const problem =
      this.state !== 'running'
        ? `the node is ${this.state}`
        : unit !== 'etcd2.service'
          ? 'is not there'
          : this.#startStore();
    if (problem === undefined) return Promise.resolve();
    const message = `${unit} of ${this.plan.name}: ${problem}`;
    const details = { log: [...this.#log] };
    return Promise.reject(new ClusterError('E_FAILED', message, { details }));
  }

  replaceFile(path: string, text: string): Promise<void> {
    this.writtenFiles.push({ path, text });
    return Promise.resolve();
  }

  inspect(): Promise<NodeInfo> {
    const isUp = this.state === 'running' || this.state === 'paused';
    return Promise.resolve({
      state: this.state,
      pid: isUp && this.#storeState === 'active' ? this.pid : null,
      container: null,
      root: null,
      units: [{ name: 'etcd2.service', state: isUp ? this.#storeState : 'inactive' }],
    });
  }

  lastLogLines(count: number): Promise<readonly string[]> {
    return Promise.resolve(this.#log.slice(-count));
  }

  #setState(state: NodeState): Promise<void> {
    this.state = state;
    return Promise.resolve();
  }

  /**
   * Pretends to run the code in the dev directory, interpreting only `console.error('…')` and
   * `process.exit(1)`. Returns an error message if it fails to start.
   */
  #startStore(): string | undefined {
    const codePath = join(this.devDir, 'etcd2.mjs');
    this.code = existsSync(codePath) ? readFileSync(codePath, 'utf8') : undefined;
    this.pid += 1;
    const isBroken =
      this.code?.includes('process.exit(1)') === true || this.machine.rule.diskError === 'EIO';
    const message = /console\.error\('(.*)'\)/.exec(this.code ?? '')?.[1];
    if (message !== undefined) this.#log.push(message);
    this.#storeState = isBroken ? 'failed' : 'active';
    return isBroken ? 'does not come up' : undefined;
  }
}

/** The test provides each fault's outcome by calling `resolveLast`. */
export class MemoryRequestFaults implements RequestFaultInjector {
  readonly specs: RequestFaultSpec[] = [];
  resolveLast: (outcome: RequestFaultOutcome) => void = () => undefined;
  killLeader: KillLeader | undefined;

  watch(killLeader: KillLeader): Promise<void> {
    this.killLeader = killLeader;
    return Promise.resolve();
  }

  failNext(spec: RequestFaultSpec): Promise<RequestFaultOutcome> {
    this.specs.push(spec);
    return new Promise((resolve) => (this.resolveLast = resolve));
  }

  cancelPending(): Promise<void> {
    this.resolveLast({ hit: null, problem: 'undone' });
    return Promise.resolve();
  }

  countUnwatched(): Promise<number> {
    return Promise.resolve(2);
  }
}

export class MemoryRuntime implements NodeRuntime {
  readonly kind = 'process';
  readonly requests = new MemoryRequestFaults();
  readonly nodes = new Map<string, MemoryNode>();
  readonly rules = new Map<string, LinkRule>();
  readonly resets: string[] = [];
  /** Links that ignore their rules, to simulate a fault that has no effect. */
  readonly ineffectiveLinks = new Set<string>();
  plan: ClusterPlan | undefined;
  closed = false;
  adopted = false;
  #discoveryUp = false;
  readonly discovery: DiscoveryHandle;
  readonly #devRoot: string;

  constructor(devRoot = '') {
    this.#devRoot = devRoot;
    const isUp = (): boolean => this.#discoveryUp;
    this.discovery = {
      canStartAfterNodes: false,
      get url() {
        return isUp() ? 'http://discovery' : undefined;
      },
      start: () => this.#setDiscovery(true),
      stop: () => this.#setDiscovery(false),
    };
  }

  allocate(node: NodePlan): Promise<NodePlan> {
    return Promise.resolve(node);
  }

  adopt(): Promise<void> {
    this.adopted = true;
    return Promise.resolve();
  }

  create(node: NodePlan): MemoryNode {
    const created = new MemoryNode(node, this.#devRoot);
    this.nodes.set(node.name, created);
    return created;
  }

  async remove(node: NodeHandle): Promise<void> {
    await node.kill();
    this.nodes.delete(node.plan.name);
  }

  setPlan(plan: ClusterPlan): Promise<void> {
    this.plan = plan;
    return Promise.resolve();
  }

  setLink(link: DirectedLink, rule: LinkRule): Promise<void> {
    this.rules.set(linkKey(link), rule);
    return Promise.resolve();
  }

  resetLink(link: DirectedLink): Promise<void> {
    this.resets.push(linkKey(link));
    return Promise.resolve();
  }

  probeLink(link: DirectedLink): Promise<LinkProbe> {
    const rules = [linkKey(link), linkKey({ from: link.to, to: link.from })].map((name) =>
      this.ineffectiveLinks.has(name) ? healthyLinkRule : this.rules.get(name),
    );
    const states = [link.from, link.to].map((name) => this.nodes.get(name)?.state);
    if (rules.some((rule) => rule?.refuse === true)) return Promise.resolve('refused');
    if (states[1] === 'killed' || states[1] === 'stopped') return Promise.resolve('refused');
    const isSilent = rules.some((rule) => rule?.cut === true) || states[1] === 'paused';
    return Promise.resolve(isSilent ? 'silent' : 'passes');
  }

  close(): Promise<void> {
    this.closed = true;
    return Promise.resolve();
  }

  #setDiscovery(up: boolean): Promise<void> {
    this.#discoveryUp = up;
    return Promise.resolve();
  }
}

function linkKey({ from, to }: DirectedLink): string {
  return `${from}>${to}`;
}
