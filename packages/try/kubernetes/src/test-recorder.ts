// Records the object changes of each test in a process that runs many tests. Before each test, it restores the objects
// that the suite's setup left behind, so that a test starts from the same state as in a process of its own.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError, notObserved, observed } from '@corral/kit';
import { Baseline } from './control-plane/baseline.js';
import type { ChangeLog } from './changes/change-log.js';
import type { ObservedChanges } from './changes/recording.js';
import { SharedObjects } from './changes/shared-objects.js';
import { isManagedByServer } from './changes/stored-objects.js';

type Setup = {
  readonly baselines: readonly Baseline[];
  readonly changes: ObservedChanges;
};

export class TestRecorder {
  readonly #store: Etcd3Client;
  readonly #changeLog: ChangeLog;
  readonly #waitUntilIdle: () => Promise<boolean>;
  #setup: Setup | undefined;
  readonly #sharedObjects = new SharedObjects();

  /** `waitUntilIdle` waits for the operator to become idle, and returns false if it is not ready for another test. */
  constructor(store: Etcd3Client, changeLog: ChangeLog, waitUntilIdle: () => Promise<boolean>) {
    this.#store = store;
    this.#changeLog = changeLog;
    this.#waitUntilIdle = waitUntilIdle;
  }

  /**
   * Restores the objects to their state after the suite's setup. Call this before each test. The first call
   * marks the end of the setup, and only takes a snapshot. Returns false if the state cannot be restored, or if
   * the watch on etcd has lagged. The test then needs a new process. `keepsObjects` skips the restore, for a
   * test that shares a setup hook with the previous test.
   */
  async start({ keepsObjects = false } = {}): Promise<boolean> {
    if (!(await this.#waitUntilIdle())) return false;
    if (!keepsObjects) this.#sharedObjects.clear();
    if (this.#setup === undefined) {
      const { prefixes } = this.#changeLog;
      const baselines = await Promise.all(
        prefixes.map((prefix) => Baseline.capture(this.#store, prefix)),
      );
      this.#setup = { baselines, changes: await this.#changeLog.take() };
      return true;
    }
    const pause = async (): Promise<void> => {
      await this.#waitUntilIdle();
    };
    try {
      for (const baseline of keepsObjects ? [] : this.#setup.baselines)
        await baseline.restore(pause, { shouldKeep });
    } catch (error) {
      if (error instanceof ClusterError) return false;
      throw error;
    }
    const changes = await this.#changeLog.take();
    // If changes are missing for a transient reason, return false to request a new process with a new recording.
    // The current recording would stay incomplete.
    if (changes.kind === 'missing') return changes.isTransient !== true;
    if (keepsObjects) this.#sharedObjects.update(changes.value);
    return true;
  }

  /** Returns the changes of the test, preceded by those of its setup. */
  async finishTest(): Promise<ObservedChanges> {
    const changes = await this.#changeLog.take();
    const setup = this.#setup?.changes ?? notObserved("the suite's setup did not finish");
    if (setup.kind === 'missing') return setup;
    if (changes.kind === 'missing') return changes;
    const shared = this.#sharedObjects.list();
    this.#sharedObjects.update(changes.value);
    return observed([...setup.value, ...shared, ...changes.value]);
  }
}

/**
 * Whether a restore must leave this object alone. Besides the API server's own objects, this applies to leases
 * from the suite's setup, because an operator may stop if its leader lease is rolled back.
 */
function shouldKeep(key: string, value: string, isNew: boolean): boolean {
  return (!isNew && key.startsWith('leases/')) || isManagedByServer(key, value, isNew);
}
