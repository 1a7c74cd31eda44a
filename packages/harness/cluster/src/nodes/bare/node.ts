// A node that is only an etcd process, without units, namespaces or cloud-init. It reports the
// process as the unit etcd2.service, and restarts and stops it as that unit's file prescribes.
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Timer } from '@corral/kit';
import type { UnitState } from '@corral/units';
import { lastLines } from '../../model/logs/last-lines.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import type {
  NodeHandle,
  NodeInfo,
  NodeState,
  NodeStopResult,
} from '../../model/runtime/runtime.js';
import {
  notPausableError,
  startFailedError,
  unitFailedError,
} from '../../model/status/boot-errors.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import { clientProxyUrls } from '../client-proxy/proxy-plan.js';
import { requirePorts } from '../host/preflight.js';
import { StartCoordinator } from '../lifecycle/start-coordinator.js';
import { HostMachine } from '../machine/host-machine.js';
import { nodeDevDir } from '../process/environment/mapping.js';
import { StoreReachability } from '../process/links/store-reachability.js';
import { replaceInRoot } from '../process/system-files.js';
import { MemberProcess } from './member-process.js';
import type { BareNodeOptions } from './member-process.js';

const restartDelayMs = 10_000;
const stopTimeoutMs = 90_000;

export class BareNode implements NodeHandle {
  readonly cluster: string;
  readonly plan: NodePlan;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly doorUrls: readonly string[];
  readonly devDir: string;
  readonly machine: HostMachine;
  readonly #options: BareNodeOptions;
  readonly #starts = new StartCoordinator(this);
  readonly #reachability: StoreReachability;
  #state: NodeState = 'stopped';
  #unitState: UnitState['state'] = 'inactive';
  /** The latest process, which may have exited. */
  #member: MemberProcess | undefined;
  /** Set once `#member` has been told to exit. Resolves to whether it exceeded the stop timeout. */
  #stopping: Promise<boolean> | undefined;
  #restartTimer: Timer | undefined;
  #bootFingerprint = '';
  #storeBuildId: string | undefined;

  constructor(options: BareNodeOptions) {
    const { plan, node, root, clock, onServing } = options;
    const { client, peer } = nodeUrls(node);
    this.#options = options;
    this.cluster = plan.name;
    this.plan = node;
    this.clientUrls = client;
    this.peerUrls = peer;
    this.doorUrls = clientProxyUrls(plan, node);
    this.devDir = nodeDevDir(root);
    this.machine = new HostMachine({
      ...options,
      getState: () => this.#state,
      getStorePid: () => this.#member?.pid,
    });
    this.#reachability = new StoreReachability({
      getUrls: () => [...client, ...peer],
      clock,
      onChange: (isReachable) => onServing('store', isReachable),
    });
  }

  async start(): Promise<void> {
    if (this.#state === 'paused') {
      this.#resume();
      return;
    }
    await this.#starts.join(async (throwIfCanceled) => {
      const isUp = this.#state === 'running' && this.#stopping === undefined;
      if (!isUp) await this.#boot(throwIfCanceled);
    });
  }

  stop(): Promise<NodeStopResult> {
    this.#starts.cancel('stopped');
    return this.#shutDown();
  }

  listStoppingUnits(): Promise<readonly string[]> {
    const isStopping = this.#stopping !== undefined && this.#member?.pid !== undefined;
    return Promise.resolve(isStopping ? [storeUnit] : []);
  }

  reboot(onStopped?: (result: NodeStopResult) => void): Promise<void> {
    return this.#starts.replace(async (throwIfCanceled) => {
      const result = await this.#shutDown();
      onStopped?.(result);
      await this.#boot(throwIfCanceled);
    });
  }

  async kill(): Promise<void> {
    this.#starts.cancel('killed');
    this.#state = 'killed';
    await this.machine.killStore(() => this.#stopMember('SIGKILL'));
  }

  pause(): Promise<void> {
    if (this.#state !== 'running') return Promise.reject(notPausableError(this, this.#state));
    if (this.#stopping !== undefined) return Promise.reject(notPausableError(this, 'stopped'));
    this.#state = 'paused';
    this.#member?.signal('SIGSTOP');
    return Promise.resolve();
  }

  async restartUnit(unit: string, mode: 'stop' | 'kill' = 'stop'): Promise<void> {
    if (this.#state !== 'running')
      throw await unitFailedError(this, unit, `cannot be restarted: the node is ${this.#state}`);
    if (unit !== storeUnit) throw await unitFailedError(this, unit, 'does not exist');
    await this.#starts.replace(async (throwIfCanceled) => {
      await this.#stopMember(mode === 'kill' ? 'SIGKILL' : 'SIGTERM');
      await this.#boot(throwIfCanceled);
    });
  }

  runsInstalledCode(cache: { fingerprint?: string } = {}): boolean {
    return this.#bootFingerprint === (cache.fingerprint ??= this.#options.programsFingerprint());
  }

  replaceFile(path: string, text: string): Promise<void> {
    replaceInRoot(this.#options.root, path, text);
    return Promise.resolve();
  }

  inspect(): Promise<NodeInfo> {
    const reason = this.#unitState === 'failed' ? this.#member?.exitReason : undefined;
    return Promise.resolve({
      state: this.#state,
      pid: this.#member?.pid ?? null,
      container: null,
      root: this.#options.root,
      units: [{ name: storeUnit, state: this.#unitState, reason }],
      code: this.#storeBuildId,
    });
  }

  lastLogLines(count: number, unit = storeUnit): Promise<readonly string[]> {
    return Promise.resolve(lastLines(join(this.#options.logDir, `${unit}.log`), count));
  }

  async #boot(throwIfCanceled: () => void): Promise<void> {
    const { plan, programsFingerprint, storeBuildId } = this.#options;
    await this.#stopping;
    throwIfCanceled();
    await requirePorts(this.plan);
    throwIfCanceled();
    this.#bootFingerprint = programsFingerprint();
    if (plan.etcd === undefined) this.#storeBuildId = storeBuildId();
    this.machine.install();
    const member = new MemberProcess(this.#options, this.machine.storeOptions);
    this.#member = member;
    this.#stopping = undefined;
    this.#state = 'running';
    void member.exited.then(() => this.#onExit());
    await this.#setUnitState('activating');
    await member.started;
    throwIfCanceled();
    if (member.exitReason !== undefined) throw await startFailedError(this, member.exitReason);
    await this.#setUnitState('active');
  }

  async #onExit(): Promise<void> {
    if (this.#stopping !== undefined) return;
    this.#scheduleRestart();
    await this.#setUnitState('failed');
  }

  #scheduleRestart(): void {
    const { clock, logger } = this.#options;
    this.#restartTimer?.cancel();
    this.#restartTimer = clock.setTimer(restartDelayMs, () => {
      this.restartUnit(storeUnit).catch((error: unknown) => {
        logger.warn(errorMessage(error), { node: this.plan.name });
        // Try again later. The restart can fail because the node is paused, or because another program holds
        // one of its ports.
        const isPoweredOn = this.#state === 'running' || this.#state === 'paused';
        if (isPoweredOn && this.#member?.pid === undefined) this.#scheduleRestart();
      });
    });
  }

  async #shutDown(): Promise<NodeStopResult> {
    this.#resume();
    // A running node stays `running` until its process has exited.
    if (this.#state !== 'running') this.#state = 'stopped';
    const hasTimedOut = await this.#stopMember('SIGTERM');
    const isKilled = (await this.inspect()).state === 'killed';
    if (!isKilled) this.#state = 'stopped';
    return { killedUnits: hasTimedOut ? [storeUnit] : [], isKilled };
  }

  #stopMember(signal: 'SIGTERM' | 'SIGKILL'): Promise<boolean> {
    this.#restartTimer?.cancel();
    this.#member?.signal(signal);
    return (this.#stopping ??= this.#waitForExit());
  }

  async #waitForExit(): Promise<boolean> {
    let hasTimedOut = false;
    const timer = this.#options.clock.setTimer(stopTimeoutMs, () => {
      hasTimedOut = true;
      this.#member?.signal('SIGKILL');
    });
    await this.#member?.exited;
    timer.cancel();
    await this.#setUnitState('inactive');
    return hasTimedOut;
  }

  #resume(): void {
    this.#member?.signal('SIGCONT');
    if (this.#state === 'paused') this.#state = 'running';
  }

  #setUnitState(state: UnitState['state']): Promise<void> {
    this.#unitState = state;
    return this.#reachability.update(state);
  }
}
