// What clients were told, against what was applied. Answers carry indexes of the store, so each can be
// placed in the one order of all changes at once: no search is needed while the world runs.
import type { Action, Outcome, KeyVersion } from '@corral/checker';
import type { CheckResults } from '@corral/raft/testing';
import type { StoreJudge } from './store-judge.js';

export type Asked = {
  readonly who: string;
  /** The store's path. */
  readonly key: string;
  readonly action: Action;
  /** What had been told to anybody when this was asked. */
  readonly floor: number;
};

export class ClientJudge {
  readonly #store: StoreJudge;
  readonly #verdicts: CheckResults;
  /** The highest index that an acknowledgement or a linearizable read has shown. */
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

  /** The key was as told at some moment between question and answer. */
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

  /** A plain read may be old, but is of a state that was there. */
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

  /** True if the key was absent at `index` or at any time after it. */
  #absentSince(key: string, index: number): boolean {
    for (let at = index; at < Infinity; at = this.#store.nextChange(key, at)) {
      const event = this.#store.event(at);
      if (event === undefined || event.node.value === undefined) return true;
    }
    return false;
  }
}
