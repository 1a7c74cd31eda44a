// The `NodeChange` that replaces a node's entire system. The node waits until it may reboot, stops
// gracefully, and boots the new system. The previous system is kept, and restored if the node
// becomes less healthy.
import type { Clock } from '@corral/kit';
import { idleUpdateStatus, updateStatusFile, formatUpdateStatus } from '@corral/locksmith';
import type { UpdateStatus } from '@corral/locksmith';
import { stopWithProgress } from '../../model/runtime/stop-node.js';
import { withBootTimeout } from '../../model/runtime/boot-timeout.js';
import type { NodeChange, Version } from '../rollout/node-change.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import {
  previousCodeDir,
  readSystemRecord,
  writeSystemRecord,
  replaceCode,
  systemVersion,
} from './system.js';
import type { SystemRecord, System } from './system.js';
import { getLockGroup } from './reboot-coordinator.js';
import type { RebootCoordinator } from './reboot-coordinator.js';

export type NewSystem = System & {
  /** The directory with the system's programs. Undefined if it uses only installed programs. */
  readonly folder: string | undefined;
};

type SystemChangeOptions = {
  readonly system: NewSystem;
  /** The system that each node has before the upgrade, by node name. */
  readonly currentSystems: ReadonlyMap<string, System>;
  readonly coordinator: RebootCoordinator;
  readonly rolloutEnv: RolloutEnvironment;
};

export class SystemChange implements NodeChange {
  readonly title: string;
  readonly noun = 'system';
  readonly errorCode = 'E_UPGRADE_WORSE';
  readonly version: Version;
  readonly unit = storeUnit;
  readonly minHealthyMs = 1_000;
  readonly rebootsNode = true;
  readonly #options: SystemChangeOptions;
  /** The nodes on which the installation of the new system has started. */
  readonly #changedNodes = new Set<string>();

  constructor(options: SystemChangeOptions) {
    this.#options = options;
    this.version = systemVersion(options.system);
    this.title = this.version ?? 'the installed system';
  }

  skipReason(): undefined {
    return undefined;
  }

  getVersion({ plan }: NodeHandle): Version {
    return systemVersion(this.#previousSystem(plan.name));
  }

  isAppliedTo(node: NodeHandle): boolean {
    return hasSystem(node, this.#previousSystem(node.plan.name), this.#options.system);
  }

  async prepare(node: NodeHandle): Promise<boolean> {
    const { coordinator, rolloutEnv } = this.#options;
    if (!(await coordinator.waitForQuorum(node.plan, rolloutEnv))) return false;
    if (!coordinator.hasLock) return true;
    // Write the record before acquiring the lock. If this daemon crashes, the next one releases
    // only the locks that are recorded.
    this.#updateRecord(node, { lock: getLockGroup(node.plan) });
    if (await coordinator.lock(node.plan, `an upgrade to ${this.title}`, rolloutEnv)) return true;
    this.#updateRecord(node, { lock: null });
    return false;
  }

  async apply(node: NodeHandle): Promise<undefined> {
    const { system, rolloutEnv } = this.#options;
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_DOWNLOADING');
    const before = this.#previousSystem(node.plan.name);
    replaceCode(previousCodeDir(node), node.devDir);
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_FINALIZING');
    const { image = before.image, code, folder: dir } = system;
    this.#updateRecord(node, {
      active: { image, code, version: this.version, successful: false },
      before,
    });
    this.#changedNodes.add(node.plan.name);
    await stopNode(node, rolloutEnv);
    await installSystem(node, before, { image, code, folder: dir });
    await startNode(node, rolloutEnv.clock);
  }

  async undo(node: NodeHandle): Promise<void> {
    const { rolloutEnv } = this.#options;
    if (!this.#changedNodes.has(node.plan.name)) return startNode(node, rolloutEnv.clock);
    await rollBackSystem(node, rolloutEnv);
    this.#updateRecord(node, { failed: this.version });
  }

  async finish(node: NodeHandle, isHealthy: boolean): Promise<void> {
    const record = readSystemRecord(node);
    // An unhealthy node keeps the lock, so that no other node can reboot.
    if (record === undefined || !isHealthy) return;
    const { active, failed, lock } = record;
    this.#updateRecord(node, {
      active: { ...active, successful: true },
      failed: failed === active.version ? null : failed,
    });
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_IDLE');
    if (lock !== null) await this.#options.coordinator.unlock(node.plan, lock);
    this.#updateRecord(node, { lock: null });
  }

  #previousSystem(name: string): System {
    return this.#options.currentSystems.get(name) ?? { code: null };
  }

  #updateRecord(node: NodeHandle, fields: Partial<SystemRecord>): void {
    const current = this.#previousSystem(node.plan.name);
    const record = readSystemRecord(node) ?? {
      schema: 1,
      active: { ...current, version: systemVersion(current), successful: true },
      before: null,
      failed: null,
      lock: null,
    };
    writeSystemRecord(node, { ...record, ...fields });
  }

  /**
   * Writes update_engine's status file, for users and programs on the node. Errors are ignored,
   * because the upgrade does not depend on it.
   */
  async #writeUpdateStatus(node: NodeHandle, operation: UpdateStatus['operation']): Promise<void> {
    const isIdle = operation === idleUpdateStatus.operation;
    const status = {
      ...idleUpdateStatus,
      operation,
      checkedAt: this.#options.rolloutEnv.clock.wallTime(),
      ...(isIdle ? {} : { progress: 1, newVersion: this.title }),
    };
    await node.replaceFile(updateStatusFile, formatUpdateStatus(status)).catch(() => undefined);
  }
}

export function hasSystem(node: NodeHandle, current: System, target: System): boolean {
  const { image = current.image, code } = target;
  if (current.code !== code || current.image !== image) return false;
  // If the target has neither a code hash nor an image, ask the node whether it runs the installed programs.
  // They have no hash to compare, and may have been rebuilt since the node booted.
  return code !== null || image !== undefined || node.runsInstalledCode?.() === true;
}

export async function rollBackSystem(node: NodeHandle, rolloutEnv: StopContext): Promise<void> {
  await stopNode(node, rolloutEnv);
  await restorePreviousSystem(node);
  await startNode(node, rolloutEnv.clock);
}

/** Reinstalls the system that the node had before its last upgrade. The node must be down. */
export async function restorePreviousSystem(node: NodeHandle): Promise<void> {
  const record = readSystemRecord(node);
  if (record?.before == null) return;
  const { active, before } = record;
  await installSystem(node, active, { ...before, folder: previousCodeDir(node) });
  const restored = { ...before, version: systemVersion(before), successful: true };
  writeSystemRecord(node, { ...record, active: restored, before: null });
}

async function installSystem(
  node: NodeHandle,
  current: System,
  { image, folder }: NewSystem,
): Promise<void> {
  replaceCode(node.devDir, folder);
  if (image !== undefined && image !== current.image) await node.useImage?.(image);
}

type StopContext = Pick<RolloutEnvironment, 'clock' | 'emit'>;

function stopNode(node: NodeHandle, { clock, emit }: StopContext): Promise<void> {
  const warn = (text: string): void => emit({ kind: 'warning', text });
  return stopWithProgress(node, () => node.stop(), { clock, warn });
}

async function startNode(node: NodeHandle, clock: Clock): Promise<void> {
  const signal = new AbortController().signal;
  await withBootTimeout(clock, node.start(), `${node.plan.name} to start`, signal);
}
