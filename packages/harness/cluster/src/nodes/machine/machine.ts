// The part of `MachineFaultControl` that all runtimes share: which nodes support the faults, and how
// a rule is confirmed.
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { basename } from 'node:path';
import { ClusterError, errorMessage } from '@corral/kit';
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
  /** Rules are set one at a time, because each replaces the confirmation of the previous one. */
  #lastUpdate: Promise<unknown> = Promise.resolve();

  constructor(options: MachineOptions) {
    this.#options = options;
  }

  /** Call this with the command line of each store process, to know about it while the node is down. */
  recordStore(args: readonly string[]): void {
    this.#storeArgs = args;
  }

  async findUnsupportedReason(): Promise<string | undefined> {
    const { plan, node } = this.#options;
    if (plan.etcd !== undefined)
      return `${node.name} runs a real etcd (--store etcd), and these faults apply only to Corral's own programs`;
    const args = (await this.readStoreArgs()) ?? this.#storeArgs;
    if (args === undefined || args.some((arg) => basename(arg) === machineScripts.store))
      return undefined;
    if (args.some((arg) => basename(arg) === machineScripts.clock))
      return `${storeUnit} on ${node.name} starts etcd2 through another program; use ExecStart=/usr/bin/etcd2, or --runtime docker`;
    return `${storeUnit} on ${node.name} does not run Corral's /usr/bin/etcd2, and these faults apply only to Corral's own programs`;
  }

  async getDiskCoverage(): Promise<DiskCoverage> {
    const isSimulated = (await this.findUnsupportedReason()) === undefined;
    return { disks: [], store: isSimulated ? 'simulated' : 'none' };
  }

  setRule(rule: MachineRule): Promise<void> {
    const update = this.#lastUpdate.then(() => this.#applyRule(rule));
    this.#lastUpdate = update.catch(() => undefined);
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

  /** Makes `ruleText` visible to the node, whatever its state. */
  protected abstract writeRule(): Promise<void>;
  /** Also returns true if the store is down or paused, because it reads the rule before it continues. */
  protected abstract isConfirmed(ruleId: string): Promise<boolean>;
  /** Returns undefined if the store's unit is not running, and an empty list if it runs no etcd. */
  protected abstract readStoreArgs(): Promise<readonly string[] | undefined>;
  protected abstract isPoweredOn(): Promise<boolean>;
  protected abstract undoUnsyncedChanges(seed: number): Promise<PowerLossResult>;

  async #applyRule(rule: MachineRule): Promise<void> {
    const { clock } = this.#options;
    const id = randomUUID();
    this.#rule = { ...rule, id };
    await this.writeRule();
    // After this time, no program on the node uses the previous rule.
    await clock.sleep(ruleAgeMaxMs + 1);
    const deadline = clock.now() + confirmationTimeoutMs;
    while (!(await this.isConfirmed(id))) {
      // A fault that could not be confirmed must still be healable.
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
      // The key `node` would mark a failed start.
      details: { machine: name },
    });
  }
}
