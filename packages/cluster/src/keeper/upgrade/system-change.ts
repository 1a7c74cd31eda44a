// The `NodeChange` that replaces a node's entire system. The node waits until it may reboot, stops
// gracefully, and boots the new system. The previous system is kept, and restored if the node
// becomes less healthy.
import type { Clock } from '@corral/kit';
import { idleUpdateStatus, updateStatusFile, formatUpdateStatus } from '@corral/locksmith';
import type { UpdateStatus } from '@corral/locksmith';
import { endNode } from '../../model/runtime/end-node.js';
import { within } from '../../model/runtime/time-limit.js';
import type { NodeChange, Version } from '../rolling/change.js';
import type { RollWorld } from '../rolling/world.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { beforeFolder, readRecord, writeRecord, replaceCode, versionOf } from './system.js';
import type { NodeRecord, System } from './system.js';
import { groupOf } from './turn.js';
import type { RebootTurn } from './turn.js';

export type NewSystem = System & {
  /** The directory with the system's programs. Undefined if it uses only installed programs. */
  readonly folder: string | undefined;
};

export type SystemChangeOptions = {
  readonly system: NewSystem;
  /** The current system of each node, by node name. */
  readonly had: ReadonlyMap<string, System>;
  readonly turn: RebootTurn;
  readonly world: RollWorld;
};

export class SystemChange implements NodeChange {
  readonly title: string;
  readonly noun = 'system';
  readonly worse = 'E_UPGRADE_WORSE';
  readonly version: Version;
  readonly unit = storeUnit;
  readonly steadyMs = 1_000;
  readonly keepsUnits = true;
  readonly #options: SystemChangeOptions;
  /** The nodes on which the installation of the new system has started. */
  readonly #changedNodes = new Set<string>();

  constructor(options: SystemChangeOptions) {
    this.#options = options;
    this.version = versionOf(options.system);
    this.title = this.version ?? 'the installed system';
  }

  refusal(): undefined {
    return undefined;
  }

  versionOf({ plan }: NodeHandle): Version {
    return versionOf(this.#previousSystem(plan.name));
  }

  has(node: NodeHandle): boolean {
    return hasSystem(node, this.#previousSystem(node.plan.name), this.#options.system);
  }

  async begin(node: NodeHandle): Promise<boolean> {
    const { turn: coordinator, world: rolloutEnv } = this.#options;
    if (!(await coordinator.waitForQuorum(node.plan, rolloutEnv))) return false;
    if (!coordinator.hasLock) return true;
    // Record the lock before taking it, because a successor daemon releases only the locks that are
    // recorded.
    this.#updateRecord(node, { lock: groupOf(node.plan) });
    if (await coordinator.lock(node.plan, `an upgrade to ${this.title}`, rolloutEnv)) return true;
    this.#updateRecord(node, { lock: null });
    return false;
  }

  async apply(node: NodeHandle): Promise<undefined> {
    const { system, world: rolloutEnv } = this.#options;
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_DOWNLOADING');
    const before = this.#previousSystem(node.plan.name);
    replaceCode(beforeFolder(node), node.devFolder);
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_FINALIZING');
    const { image = before.image, code, folder } = system;
    this.#updateRecord(node, {
      active: { image, code, version: this.version, successful: false },
      before,
    });
    this.#changedNodes.add(node.plan.name);
    await stopNode(node, rolloutEnv);
    await installSystem(node, before, { image, code, folder });
    await startNode(node, rolloutEnv.clock);
  }

  async undo(node: NodeHandle): Promise<void> {
    const { world: rolloutEnv } = this.#options;
    if (!this.#changedNodes.has(node.plan.name)) return startNode(node, rolloutEnv.clock);
    await takeBack(node, rolloutEnv);
    this.#updateRecord(node, { failed: this.version });
  }

  async end(node: NodeHandle, isHealthy: boolean): Promise<void> {
    const record = readRecord(node);
    // An unhealthy node keeps the lock, so that no other node can reboot.
    if (record === undefined || !isHealthy) return;
    const { active, failed, lock } = record;
    this.#updateRecord(node, {
      active: { ...active, successful: true },
      failed: failed === active.version ? null : failed,
    });
    await this.#writeUpdateStatus(node, 'UPDATE_STATUS_IDLE');
    if (lock !== null) await this.#options.turn.unlock(node.plan, lock);
    this.#updateRecord(node, { lock: null });
  }

  #previousSystem(name: string): System {
    return this.#options.had.get(name) ?? { code: null };
  }

  #updateRecord(node: NodeHandle, fields: Partial<NodeRecord>): void {
    const current = this.#previousSystem(node.plan.name);
    const record = readRecord(node) ?? {
      schema: 1,
      active: { ...current, version: versionOf(current), successful: true },
      before: null,
      failed: null,
      lock: null,
    };
    writeRecord(node, { ...record, ...fields });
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
      checkedAt: this.#options.world.clock.wallTime(),
      ...(isIdle ? {} : { progress: 1, newVersion: this.title }),
    };
    await node.replaceFile(updateStatusFile, formatUpdateStatus(status)).catch(() => undefined);
  }
}

export function hasSystem(node: NodeHandle, current: System, target: System): boolean {
  const { image = current.image, code } = target;
  if (current.code !== code || current.image !== image) return false;
  // Installed programs have no version to compare, and may have been rebuilt since the node booted.
  return code !== null || image !== undefined || node.hasInstalled?.() === true;
}

/** Reboots the node into its previous system. */
export async function takeBack(node: NodeHandle, rolloutEnv: StopContext): Promise<void> {
  await stopNode(node, rolloutEnv);
  await layBefore(node);
  await startNode(node, rolloutEnv.clock);
}

/** Reinstalls the previous system on a node that is down. */
export async function layBefore(node: NodeHandle): Promise<void> {
  const record = readRecord(node);
  if (record?.before == null) return;
  const { active, before } = record;
  await installSystem(node, active, { ...before, folder: beforeFolder(node) });
  const restored = { ...before, version: versionOf(before), successful: true };
  writeRecord(node, { ...record, active: restored, before: null });
}

async function installSystem(
  node: NodeHandle,
  current: System,
  { image, folder }: NewSystem,
): Promise<void> {
  replaceCode(node.devFolder, folder);
  if (image !== undefined && image !== current.image) await node.useImage?.(image);
}

type StopContext = Pick<RollWorld, 'clock' | 'emit'>;

function stopNode(node: NodeHandle, { clock, emit }: StopContext): Promise<void> {
  const warn = (text: string): void => emit({ kind: 'warning', text });
  return endNode(node, () => node.stop(), { clock, tell: warn });
}

async function startNode(node: NodeHandle, clock: Clock): Promise<void> {
  const signal = new AbortController().signal;
  await within(clock, node.start(), `${node.plan.name} to start`, signal);
}
