// A sequential model of the v2 store's single-key operations, used to generate valid histories.
// https://etcd.io/docs/v2.3/api/ (atomic compare-and-swap)
import type { Action, Outcome, KeyVersion } from '../../src/history/history.js';

export class Register {
  index = 10;
  /** Every change so far, in index order. `node` is undefined for a deletion. */
  readonly log: { index: number; key: string; node: KeyVersion | undefined }[] = [];
  readonly #nodes = new Map<string, KeyVersion>();

  /** Reads `key` as a member does that has applied the changes up to `index`. */
  readAt(key: string, index: number): Outcome {
    const node = this.log.findLast((change) => change.key === key && change.index <= index)?.node;
    if (node === undefined) return { kind: 'refused', reason: 'not-found', index };
    return { kind: 'ok', node, previous: undefined, index };
  }

  apply(key: string, action: Action): Outcome {
    const previous = this.#nodes.get(key);
    const reject = (reason: 'not-found' | 'exists' | 'compare-failed'): Outcome => {
      return { kind: 'refused', reason, index: this.index };
    };
    if (action.kind === 'get') {
      if (previous === undefined) return reject('not-found');
      return { kind: 'ok', node: previous, previous: undefined, index: this.index };
    }
    if (action.kind === 'create' && previous !== undefined) return reject('exists');
    if (action.kind !== 'set' && action.kind !== 'create') {
      if (previous === undefined) return reject('not-found');
      if ('previous' in action) {
        const { value = previous.value, modifiedIndex = previous.modifiedIndex } = action.previous;
        if (value !== previous.value || modifiedIndex !== previous.modifiedIndex) {
          return reject('compare-failed');
        }
      }
    }
    this.index += 1;
    if (!('value' in action)) {
      this.#nodes.delete(key);
      this.log.push({ index: this.index, key, node: undefined });
      return { kind: 'ok', node: undefined, previous, index: this.index };
    }
    const keepsCreatedIndex = action.kind === 'update' || action.kind === 'compareAndSwap';
    const createdIndex =
      keepsCreatedIndex && previous !== undefined ? previous.createdIndex : this.index;
    const node = { value: action.value, modifiedIndex: this.index, createdIndex };
    this.#nodes.set(key, node);
    this.log.push({ index: this.index, key, node });
    return { kind: 'ok', node, previous, index: this.index };
  }
}
