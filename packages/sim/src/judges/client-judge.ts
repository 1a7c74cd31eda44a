// Checks the responses that v2 clients receive against the applied events. Responses carry store
// indexes, which place each one directly in the order of all changes, so no linearizability search
// is needed during the run.
import type { Action, Outcome, KeyVersion } from '@corral/checker';
import type { CheckResults } from '@corral/raft/testing';
import type { StoreJudge } from './store-judge.js';

export type Asked = {
  readonly who: string;
  /** The key's full path in the store. */
  readonly key: string;
  readonly action: Action;
  /** The highest index that any client had observed when this request was sent. */
  readonly floor: number;
};

export class ClientJudge {
  readonly #store: StoreJudge;
  readonly #verdicts: CheckResults;
  /** The highest index that any client has observed in a write response or a linearizable read. */
  floor = 0;

  constructor(store: StoreJudge, verdicts: CheckResults) {
    this.#store = store;
    this.#verdicts = verdicts;
  }

  answered(asked: Asked, outcome: Outcome): void {
    const { action } = asked;
    this.#verdicts.count(`requests ${outcome.kind}`);
    if (outcome.kind === 'not-taken' || outcome.kind === 'unknown') return;
    if (action.kind === 'get') {
      if (outcome.kind !== 'ok') return;
      if (action.quorum) this.#read(asked, outcome.node);
      else this.#oldRead(asked, outcome.node);
      return;
    }
    if (outcome.kind === 'refused') {
      const { index } = outcome;
      if (index === undefined) return;
      const fresh = index >= asked.floor;
      const rule = 'a refusal judges the present state';
      this.#verdicts.expect(
        fresh,
        rule,
        () =>
          `${asked.who} was rejected at index ${index}, but ${asked.floor} had already been observed`,
      );
      this.floor = Math.max(this.floor, index);
      return;
    }
    this.#wrote(asked, outcome);
  }

  #wrote({ who, key, action, floor }: Asked, { node }: Outcome & { kind: 'ok' }): void {
    if (node === undefined) return;
    const { modifiedIndex } = node;
    const event = this.#store.event(modifiedIndex);
    const held = event?.node.key === key;
    const rule = 'what is acknowledged was applied';
    this.#verdicts.expect(
      held,
      rule,
      () => `${who}: ${action.kind} ${key} at index ${modifiedIndex}`,
    );
    const later = modifiedIndex > floor;
    const order = 'writes take effect between question and answer';
    this.#verdicts.expect(
      later,
      order,
      () => `${who} wrote at index ${modifiedIndex}, but ${floor} had already been observed`,
    );
    this.floor = Math.max(this.floor, modifiedIndex);
  }

  /** Checks that the key had the returned state at some point between the request and the response. */
  #read({ who, key, floor }: Asked, node: KeyVersion | undefined): void {
    const rule = 'quorum reads are linearizable';
    const newest = this.#store.lastChange(key, floor);
    if (node !== undefined) {
      const { modifiedIndex, value } = node;
      const fresh = modifiedIndex >= newest;
      this.#verdicts.expect(fresh, rule, () => {
        return `${who} read ${key} from index ${modifiedIndex}, but ${newest} had already been observed`;
      });
      const real = this.#store.event(modifiedIndex)?.node.value === value;
      this.#verdicts.expect(real, rule, () => `${who} read ${value}, which was never written`);
      this.floor = Math.max(this.floor, modifiedIndex);
      return;
    }
    const gone = this.#absentSince(key, newest);
    this.#verdicts.expect(
      gone,
      rule,
      () => `${who} did not find ${key}, which was set at index ${newest}`,
    );
  }

  /** A non-quorum read may be stale, but must return a value that was really written. */
  #oldRead({ who, key }: Asked, node: KeyVersion | undefined): void {
    if (node === undefined) return;
    const { modifiedIndex, value } = node;
    const event = this.#store.event(modifiedIndex);
    const real = event?.node.key === key && event.node.value === value;
    const rule = 'plain reads tell what was written';
    this.#verdicts.expect(
      real,
      rule,
      () => `${who} read ${key}=${value}, which was not written at index ${modifiedIndex}`,
    );
  }

  /** Whether the key was absent at `index` or at any later time. */
  #absentSince(key: string, index: number): boolean {
    for (let at = index; at < Infinity; at = this.#store.nextChange(key, at)) {
      const event = this.#store.event(at);
      if (event === undefined || event.node.value === undefined) return true;
    }
    return false;
  }
}
