// Tracks the objects that the first of several tests has set up for the others, as in Ginkgo's BeforeAll. These
// objects are added to the recording of each later test, which would otherwise contain them only if they
// happened to change during that test.
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';

export class SharedObjects {
  /** The latest state of each object. Undefined until the first test has finished. */
  #objects: Map<string, ObjectChange> | undefined;

  clear(): void {
    this.#objects = undefined;
  }

  /**
   * Applies a test's changes to the tracked objects. The first call must pass the changes of the first test,
   * and decides which objects are tracked. Objects that later tests leave behind are ignored, because they
   * depend on which tests have run.
   */
  update(changes: readonly ObjectChange[]): void {
    const isFirstTest = this.#objects === undefined;
    this.#objects ??= new Map();
    for (const change of changes) {
      const { kind, metadata } = change.object;
      const id = [kind, metadata.namespace, metadata.name].join('/');
      if (change.type === 'deleted') this.#objects.delete(id);
      else if (isFirstTest || this.#objects.has(id))
        this.#objects.set(id, { ...change, type: 'changed' });
    }
  }

  list(): readonly ObjectChange[] {
    return [...(this.#objects?.values() ?? [])];
  }
}
