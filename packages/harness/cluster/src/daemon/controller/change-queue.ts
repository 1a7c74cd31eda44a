// Serializes the changes to a cluster's nodes, their code and their system.
import { SerialQueue, errorFields } from '@corral/kit';
import type { InspectorRelays } from '../dev/inspector-relays.js';
import { listInspectorTargets } from '../dev/inspector-targets.js';
import type { Warn } from '../../model/runtime/stop-node.js';
import type { NodeSet, NodeSetOptions } from './node-set.js';

export class ChangeQueue {
  readonly #options: NodeSetOptions;
  readonly #nodes: NodeSet;
  readonly #inspectors: InspectorRelays;
  readonly #changes = new SerialQueue();
  #pendingChanges = 0;

  constructor(options: NodeSetOptions, nodes: NodeSet, inspectors: InspectorRelays) {
    this.#options = options;
    this.#nodes = nodes;
    this.#inspectors = inspectors;
  }

  /** Whether a change to the nodes, their code or their system is running or queued. */
  get isChanging(): boolean {
    return this.#pendingChanges > 0;
  }

  /** Resolves when the changes that are running or queued have finished. */
  async idle(): Promise<void> {
    await this.#changes.idle();
  }

  /** Runs changes one at a time, because each builds on the plan that the previous one left. */
  run<T>(change: () => Promise<T>): Promise<T> {
    this.#pendingChanges += 1;
    return this.#changes.run(async () => {
      try {
        return await change();
      } finally {
        await this.updateInspectors();
        this.#pendingChanges -= 1;
      }
    });
  }

  /**
   * Like `run`, for a reset, which must not wait for a debugger. Programs that are paused in a debugger are
   * resumed before the reset joins the queue, because an earlier rollout may be waiting for them.
   */
  runReset<T>(
    reset: () => Promise<T>,
    warn: Warn = (text) => this.#options.logger.warn(text),
  ): Promise<T> {
    return this.#inspectors.whileResumed(() => this.run(reset), warn);
  }

  /** Opens a relay to the Node inspector of each program that has one. A failure is only logged. */
  async updateInspectors(): Promise<void> {
    const { runtime, logger } = this.#options;
    try {
      await this.#inspectors.update(listInspectorTargets(this.#nodes.handles, runtime.discovery));
    } catch (error) {
      logger.error('cannot offer an inspector', errorFields(error));
    }
  }
}
