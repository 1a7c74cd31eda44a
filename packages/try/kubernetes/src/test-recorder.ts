// Records the object changes of each test in a process that runs many tests. Before each test, it restores the objects
// that the suite's setup left behind, so that a test starts from the same state as in a process of its own.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError } from '@corral/kit';
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { Baseline } from './control-plane/baseline.js';
import type { ChangeLog } from './changes/change-log.js';
import { SharedObjects } from './changes/shared-objects.js';
import { isManagedByServer } from './changes/stored-objects.js';

type Setup = {
  readonly baselines: readonly Baseline[];
  readonly changes: readonly ObjectChange[] | undefined;
};

export class TestRecorder {
  readonly #store: Etcd3Client;
  readonly #changeLog: ChangeLog;
  readonly #waitUntilIdle: () => Promise<boolean>;
  #setup: Setup | undefined;
  readonly #sharedObjects = new SharedObjects();

  /** `waitUntilIdle` returns false if the operator is not fit for another test. */
  constructor(store: Etcd3Client, changeLog: ChangeLog, waitUntilIdle: () => Promise<boolean>) {
    this.#store = store;
    this.#changeLog = changeLog;
    this.#waitUntilIdle = waitUntilIdle;
  }

  /**
   * Call this before each test. The first call marks the end of the suite's setup. Returns false if the state after
   * the setup cannot be restored. `keepsObjects` is for a test that shares a setup hook with the previous one.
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
    if (keepsObjects) this.#sharedObjects.update(changes ?? []);
    return true;
  }

  /** Returns the changes of the test, preceded by those of its setup. Returns undefined if they are incomplete. */
  async finish(): Promise<readonly ObjectChange[] | undefined> {
    const changes = await this.#changeLog.take();
    const shared = this.#sharedObjects.list();
    this.#sharedObjects.update(changes ?? []);
    return changes && this.#setup?.changes?.concat(shared, changes);
  }
}

/** A lease from the setup is kept, because an operator that finds its leader lease rolled back may stop. */
function shouldKeep(key: string, value: string, isNew: boolean): boolean {
  return (!isNew && key.startsWith('leases/')) || isManagedByServer(key, value, isNew);
}
