// The part of `MachineFaultControl` that all runtimes share. It decides which nodes support disk, power and
// clock faults. It also sets a node's rule (its active faults), and waits until the node's etcd confirms that
// rule.
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { basename } from 'node:path';
import { ClusterError, SerialQueue, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { healthyMachineRule } from '../../model/runtime/machine-faults.js';
import type {
  DiskCoverage,
  MachineFaultControl,
  MachineRule,
  PowerLossResult,
} from '../../model/runtime/machine-faults.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { machineScripts } from './machine-files.js';
import { ruleAgeMaxMs } from './preload/rule-file.js';
import type { IdentifiedRule } from './preload/rule-file.js';

export type MachineOptions = {
  readonly plan: Pick<ClusterPlan, 'etcd'>;
  readonly node: Pick<NodePlan, 'name'>;
  readonly clock: Clock;
};

const confirmationTimeoutMs = 30_000;
const pollIntervalMs = 20;

export abstract class Machine implements MachineFaultControl {
  readonly #options: MachineOptions;
  #rule: IdentifiedRule = healthyMachineRule;
  /** The command line of the store when it last ran. */
  #storeArgs: readonly string[] | undefined;
  /**
   * Calls of `setRule` run one at a time, because confirming a rule overwrites the previous
   * confirmation.
   */
  readonly #updates = new SerialQueue();

  constructor(options: MachineOptions) {
    this.#options = options;
  }

  /**
   * Remembers the command line of the store process, for use while the node is down. Call this for each new
   * store process.
   */
  recordStore(args: readonly string[]): void {
    this.#storeArgs = args;
  }

  async findUnsupportedReason(): Promise<string | undefined> {
    const { plan, node } = this.#options;
    if (plan.etcd !== undefined)
      return `${node.name} is in a cluster with --store etcd or --replace kv-raft, and these faults apply only to Corral's own programs`;
    const args = (await this.readStoreArgs()) ?? this.#storeArgs;
    if (args === undefined || args.some((arg) => basename(arg) === machineScripts.store))
      return undefined;
    if (args.some((arg) => basename(arg) === machineScripts.clock))
      return `${storeUnit} on ${node.name} starts etcd2 through another program; use ExecStart=/usr/bin/etcd2, or --runtime docker`;
    return `${storeUnit} on ${node.name} does not run Corral's /usr/bin/etcd2, and these faults apply only to Corral's own programs`;
  }

  async runsOtherProgram(): Promise<boolean> {
    if (this.#options.plan.etcd !== undefined) return false;
    const args = (await this.readStoreArgs()) ?? this.#storeArgs;
    const scripts: readonly string[] = [machineScripts.store, machineScripts.clock];
    return args !== undefined && !args.some((arg) => scripts.includes(basename(arg)));
  }

  async getDiskCoverage(): Promise<DiskCoverage> {
    const isSimulated = (await this.findUnsupportedReason()) === undefined;
    return { disks: [], store: isSimulated ? 'simulated' : 'none' };
  }

  setRule(rule: MachineRule): Promise<void> {
    const update = this.#updates.run(() => this.#applyRule(rule));
    return update.catch((error: unknown) => {
      throw this.#toError('cannot set the disk and clock faults of', error);
    });
  }

  async loseUnsyncedData(seed: number): Promise<PowerLossResult> {
    try {
      if (await this.isPoweredOn()) throw new Error('it has not been killed');
      return await this.undoUnsyncedChanges(seed);
    } catch (error) {
      throw this.#toError('cannot drop the unsynced data of', error);
    }
  }

  /** Whether `setRule` has been called. */
  get hasRule(): boolean {
    return this.#rule.id !== undefined;
  }

  protected get rule(): MachineRule {
    return this.#rule;
  }

  protected get ruleText(): string {
    return JSON.stringify(this.#rule);
  }

  /** Writes `ruleText` to the node's rule file, whether the node is running, paused or down. */
  protected abstract writeRule(): Promise<void>;
  /**
   * Whether the store has confirmed that it applies this rule. Also true if the store is down or paused,
   * because it reads the rule before it continues.
   */
  protected abstract isConfirmed(ruleId: string): Promise<boolean>;
  /**
   * Returns the command line of the node's etcd. Returns undefined if the store's unit is not running, and an
   * empty list if it runs no etcd.
   */
  protected abstract readStoreArgs(): Promise<readonly string[] | undefined>;
  protected abstract isPoweredOn(): Promise<boolean>;
  protected abstract undoUnsyncedChanges(seed: number): Promise<PowerLossResult>;

  async #applyRule(rule: MachineRule): Promise<void> {
    const { clock } = this.#options;
    const id = randomUUID();
    this.#rule = { ...rule, id };
    await this.writeRule();
    // Wait until the previous rule has expired from the cache of every program on the node.
    await clock.sleep(ruleAgeMaxMs + 1);
    const deadline = clock.now() + confirmationTimeoutMs;
    while (!(await this.isConfirmed(id))) {
      // Healing succeeds even without a confirmation. Otherwise a fault that was never confirmed could not be
      // healed.
      if (clock.now() > deadline && isDeepStrictEqual(rule, healthyMachineRule)) return;
      if (clock.now() > deadline)
        throw new Error(`${storeUnit} did not confirm them in ${confirmationTimeoutMs / 1000} s`);
      await clock.sleep(pollIntervalMs);
    }
  }

  #toError(action: string, cause: unknown): ClusterError {
    const { name } = this.#options.node;
    return new ClusterError('E_FAILED', `${action} ${name}: ${errorMessage(cause)}`, {
      cause,
      // Use the key `machine`, because an error with the key `node` is treated as a failed start.
      details: { machine: name },
    });
  }
}
