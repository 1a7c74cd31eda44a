// An in-memory reboot lock with a single slot.
import type { LockStatus, LockResult } from '@corral/locksmith';
import type { NodePlan } from '../../../src/model/plan/cluster-plan.js';
import type { GroupLock } from '../../../src/daemon/upgrade/reboot-coordinator.js';

export class FakeLock implements GroupLock {
  readonly since = 1_450_000_000_000;
  /** Called when a lock attempt is rejected because the slot is taken. */
  onFull: () => void = () => undefined;
  readonly #nodes: readonly NodePlan[];
  readonly #emit: (event: string) => void;
  #holder: { readonly id: string; readonly reason: string } | undefined;
  #rejectionsLeft = Infinity;

  constructor(nodes: readonly NodePlan[], emit: (event: string) => void) {
    this.#nodes = nodes;
    this.#emit = emit;
  }

  get holders(): readonly string[] {
    return this.#holder === undefined ? [] : [this.#holder.id];
  }

  /** Simulates another process taking the lock for a node. */
  acquireFor(name: string, reason: string): void {
    const id = this.#nodes.find((node) => node.name === name)?.machineId ?? '';
    this.#holder = { id, reason };
  }

  /** Makes the holder release the lock after this many rejected attempts. */
  releaseAfter(rejections: number): void {
    this.#rejectionsLeft = rejections;
  }

  async lock(id: string, reason: string): Promise<LockResult> {
    if (this.#holder?.id === id) return { kind: 'held' };
    if (this.#holder !== undefined) {
      this.onFull();
      this.#rejectionsLeft -= 1;
      if (this.#rejectionsLeft === 0) await this.unlock(this.#holder.id);
      return { kind: 'full', available: 0, etcdIndex: 0 };
    }
    this.#holder = { id, reason };
    this.#emit(`lock ${this.#findName(id)}`);
    return { kind: 'taken' };
  }

  unlock(id: string): Promise<boolean> {
    if (this.#holder?.id !== id) return Promise.resolve(false);
    this.#holder = undefined;
    this.#emit(`unlock ${this.#findName(id)}`);
    return Promise.resolve(true);
  }

  status(): Promise<LockStatus> {
    const holder = this.#holder;
    const note = { since: this.since, reason: holder?.reason ?? '' };
    return Promise.resolve({
      available: holder === undefined ? 1 : 0,
      max: 1,
      holders: holder === undefined ? [] : [{ id: holder.id, note }],
      problem: undefined,
    });
  }

  #findName(id: string): string {
    return this.#nodes.find(({ machineId }) => machineId === id)?.name ?? id;
  }
}
