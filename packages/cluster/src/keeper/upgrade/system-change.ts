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
  readonly #begun = new Set<string>();

  constructor(options: SystemChangeOptions) {
    this.#options = options;
    this.version = versionOf(options.system);
    this.title = this.version ?? 'the installed system';
  }

  refusal(): undefined {
    return undefined;
  }

  versionOf({ plan }: NodeHandle): Version {
    return versionOf(this.#hadBy(plan.name));
  }

  has(node: NodeHandle): boolean {
    return hasSystem(node, this.#hadBy(node.plan.name), this.#options.system);
  }

  async begin(node: NodeHandle): Promise<boolean> {
    const { turn, world } = this.#options;
    if (!(await turn.waitForQuorum(node.plan, world))) return false;
    if (!turn.hasLock) return true;
    // Record the lock before taking it, because a successor daemon releases only the locks that are
    // recorded.
    this.#record(node, { lock: groupOf(node.plan) });
    if (await turn.lock(node.plan, `an upgrade to ${this.title}`, world)) return true;
    this.#record(node, { lock: null });
    return false;
  }

  async apply(node: NodeHandle): Promise<undefined> {
    const { system, world } = this.#options;
    await this.#tell(node, 'UPDATE_STATUS_DOWNLOADING');
    const before = this.#hadBy(node.plan.name);
    replaceCode(beforeFolder(node), node.devFolder);
    await this.#tell(node, 'UPDATE_STATUS_FINALIZING');
    const { image = before.image, code, folder } = system;
    this.#record(node, {
      active: { image, code, version: this.version, successful: false },
      before,
    });
    this.#begun.add(node.plan.name);
    await stopNode(node, world);
    await lay(node, before, { image, code, folder });
    await startNode(node, world.clock);
  }

  async undo(node: NodeHandle): Promise<void> {
    const { world } = this.#options;
    if (!this.#begun.has(node.plan.name)) return startNode(node, world.clock);
    await takeBack(node, world);
    this.#record(node, { failed: this.version });
  }

  async end(node: NodeHandle, isWell: boolean): Promise<void> {
    const record = readRecord(node);
    // An unhealthy node keeps the lock, so that no other node can reboot.
    if (record === undefined || !isWell) return;
    const { active, failed, lock } = record;
    this.#record(node, {
      active: { ...active, successful: true },
      failed: failed === active.version ? null : failed,
    });
    await this.#tell(node, 'UPDATE_STATUS_IDLE');
    if (lock !== null) await this.#options.turn.unlock(node.plan, lock);
    this.#record(node, { lock: null });
  }

  #hadBy(name: string): System {
    return this.#options.had.get(name) ?? { code: null };
  }

  #record(node: NodeHandle, changed: Partial<NodeRecord>): void {
    const had = this.#hadBy(node.plan.name);
    const known = readRecord(node) ?? {
      schema: 1,
      active: { ...had, version: versionOf(had), successful: true },
      before: null,
      failed: null,
      lock: null,
    };
    writeRecord(node, { ...known, ...changed });
  }

  /**
   * Writes update_engine's status file, for users and programs on the node. Errors are ignored,
   * because the upgrade does not depend on it.
   */
  async #tell(node: NodeHandle, operation: UpdateStatus['operation']): Promise<void> {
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

export function hasSystem(node: NodeHandle, had: System, wanted: System): boolean {
  const { image = had.image, code } = wanted;
  if (had.code !== code || had.image !== image) return false;
  // Installed programs have no version to compare, and may have been rebuilt since the node booted.
  return code !== null || image !== undefined || node.hasInstalled?.() === true;
}

/** Reboots the node into its previous system. */
export async function takeBack(node: NodeHandle, world: EndWorld): Promise<void> {
  await stopNode(node, world);
  await layBefore(node);
  await startNode(node, world.clock);
}

/** Reinstalls the previous system on a node that is down. */
export async function layBefore(node: NodeHandle): Promise<void> {
  const record = readRecord(node);
  if (record?.before == null) return;
  const { active, before } = record;
  await lay(node, active, { ...before, folder: beforeFolder(node) });
  const restored = { ...before, version: versionOf(before), successful: true };
  writeRecord(node, { ...record, active: restored, before: null });
}

async function lay(node: NodeHandle, had: System, { image, folder }: NewSystem): Promise<void> {
  replaceCode(node.devFolder, folder);
  if (image !== undefined && image !== had.image) await node.useImage?.(image);
}

type EndWorld = Pick<RollWorld, 'clock' | 'emit'>;

function stopNode(node: NodeHandle, { clock, emit }: EndWorld): Promise<void> {
  const tell = (text: string): void => emit({ kind: 'warning', text });
  return endNode(node, () => node.stop(), { clock, tell });
}

async function startNode(node: NodeHandle, clock: Clock): Promise<void> {
  const signal = new AbortController().signal;
  await within(clock, node.start(), `${node.plan.name} to start`, signal);
}
