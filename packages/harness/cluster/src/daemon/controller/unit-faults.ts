// Finds the unit that a fault names, and notices when a unit's pause ends without being healed.
import { ClusterError, KeyedSerialQueue, errorFields } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { getAffectedNodes, getUnit } from '@corral/check/faults';
import type { FaultRecord } from '@corral/check/faults';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import type { UnitTarget } from '../../model/runtime/unit-faults.js';

type UnitPausesOptions = {
  readonly getHandle: (node: string) => NodeHandle;
  readonly listFaults: () => readonly FaultRecord[];
  /** Takes a node out of an active fault. */
  readonly removeNode: (id: number, node: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
};

const pollIntervalMs = 1_000;

/**
 * Finds the running unit that a fault is to kill or pause. Throws ClusterError E_FAULT_UNAVAILABLE, or
 * E_FAILED if the unit is not running.
 */
export async function findUnitTarget(
  handle: NodeHandle,
  kind: string,
  unit: string,
): Promise<UnitTarget> {
  const prefix = `cannot ${kind} ${unit} on ${handle.plan.name}`;
  if (handle.unitFaults === undefined)
    throw new ClusterError('E_FAULT_UNAVAILABLE', `${prefix}: the node has no units`);
  const { state } = await handle.inspect({ units: false, fresh: true });
  if (state !== 'running') throw new ClusterError('E_FAILED', `${prefix}: the node is ${state}`);
  const targets = await handle.unitFaults.listTargets();
  const target = targets.find(({ name }) => name === unit);
  if (target !== undefined) return target;
  const running = targets.map(({ name }) => name).toSorted();
  throw new ClusterError(
    'E_FAILED',
    `${prefix}: found no process or container of that unit; running units: ${running.join(', ') || 'none'}`,
    { details: { isUnitDown: true } },
  );
}

export class UnitPauses {
  readonly #options: UnitPausesOptions;
  readonly #timers = new Map<string, Timer>();
  readonly #changes = new KeyedSerialQueue();
  #isClosed = false;

  constructor(options: UnitPausesOptions) {
    this.#options = options;
  }

  /** Runs the changes to a unit one at a time, so that the end of one pause cannot undo the next pause. */
  enqueue<T>(unit: string, change: () => Promise<T>): Promise<T> {
    return this.#changes.run(unit, change);
  }

  /** Resumes the unit, unless an active fault still pauses it. */
  async release(node: string, unit: string): Promise<void> {
    if (this.#list(node, unit).length === 0)
      await this.#options.getHandle(node).unitFaults?.resume(unit);
  }

  /** Drops the pauses of one unit, or of all units of the node, without resuming anything. */
  forget(node: string, unit?: string): void {
    for (const { id } of this.#list(node, unit)) this.#options.removeNode(id, node);
  }

  /**
   * Drops the pauses of a unit if the paused unit has ended. Also resumes the unit's remaining containers,
   * which systemd does not know about.
   */
  async dropIfEnded(node: string, unit: string): Promise<void> {
    if (!(await this.#hasEnded(node, unit))) return;
    this.forget(node, unit);
    await this.release(node, unit);
  }

  /** Polls a unit for as long as a fault pauses it, and drops the pause if the unit ends. */
  watch(node: string, unit: string): void {
    const { clock, logger } = this.#options;
    const key = `${node}/${unit}`;
    if (this.#isClosed || this.#timers.has(key) || this.#list(node, unit).length === 0) return;
    const check = async (): Promise<void> => {
      try {
        // Check outside the queue first. The query hangs if the whole node is paused meanwhile, and would
        // block the queue.
        if (await this.#hasEnded(node, unit))
          await this.enqueue(unit, () => this.dropIfEnded(node, unit));
      } catch (error) {
        logger.warn('cannot check a paused unit', { node, unit, ...errorFields(error) });
      }
      this.#timers.delete(key);
      this.watch(node, unit);
    };
    this.#timers.set(
      key,
      clock.setTimer(pollIntervalMs, () => void check()),
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#timers.values()) timer.cancel();
  }

  async #hasEnded(node: string, unit: string): Promise<boolean> {
    if (this.#list(node, unit).length === 0) return false;
    return (await this.#options.getHandle(node).unitFaults?.hasEnded(unit)) === true;
  }

  #list(node: string, unit: string | undefined): readonly FaultRecord[] {
    return this.#options
      .listFaults()
      .filter(({ spec }) => getUnit(spec) !== undefined && getAffectedNodes(spec).includes(node))
      .filter(({ spec }) => unit === undefined || getUnit(spec) === unit);
  }
}
