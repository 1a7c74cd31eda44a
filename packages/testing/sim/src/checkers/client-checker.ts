// Checks the responses that v2 clients receive against the events that the store applied. Each
// response carries a store index, which fixes its position in the history, so this needs no
// linearizability search.
import type { Action, Outcome, KeyVersion } from '@corral/history-checker';
import type { CheckResults } from '@corral/raft/testing';
import type { StoreChecker } from './store-checker.js';

type Invocation = {
  readonly clientName: string;
  /** The key's full path in the store. */
  readonly key: string;
  readonly action: Action;
  /** The highest index that any client had observed when this request was sent. */
  readonly observedIndex: number;
};

export class ClientChecker {
  readonly #store: StoreChecker;
  readonly #verdicts: CheckResults;
  /** The highest index that any client has observed in a write response or a linearizable read. */
  observedIndex = 0;

  constructor(store: StoreChecker, verdicts: CheckResults) {
    this.#store = store;
    this.#verdicts = verdicts;
  }

  checkResponse(invocation: Invocation, outcome: Outcome): void {
    const { action } = invocation;
    this.#verdicts.count(`requests ${outcome.kind}`);
    if (outcome.kind === 'not-taken' || outcome.kind === 'unknown') return;
    if (action.kind === 'get') {
      if (outcome.kind !== 'ok') return;
      if (action.quorum) this.#checkQuorumRead(invocation, outcome.node);
      else this.#checkSerializableRead(invocation, outcome.node);
      return;
    }
    if (outcome.kind === 'refused') {
      const { index } = outcome;
      if (index === undefined) return;
      const isFresh = index >= invocation.observedIndex;
      const invariant = 'a refusal judges the present state';
      this.#verdicts.expect(
        isFresh,
        invariant,
        () =>
          `${invocation.clientName} was rejected at index ${index}, but ${invocation.observedIndex} had already been observed`,
      );
      this.observedIndex = Math.max(this.observedIndex, index);
      return;
    }
    this.#checkWrite(invocation, outcome);
  }

  #checkWrite(
    { clientName, key, action, observedIndex }: Invocation,
    { node }: Outcome & { kind: 'ok' },
  ): void {
    if (node === undefined) return;
    const { modifiedIndex } = node;
    const event = this.#store.event(modifiedIndex);
    const isApplied = event?.node.key === key;
    const invariant = 'what is acknowledged was applied';
    this.#verdicts.expect(
      isApplied,
      invariant,
      () => `${clientName}: ${action.kind} ${key} at index ${modifiedIndex}`,
    );
    const isOrdered = modifiedIndex > observedIndex;
    const orderInvariant = 'writes take effect between question and answer';
    this.#verdicts.expect(
      isOrdered,
      orderInvariant,
      () =>
        `${clientName} wrote at index ${modifiedIndex}, but ${observedIndex} had already been observed`,
    );
    this.observedIndex = Math.max(this.observedIndex, modifiedIndex);
  }

  /** Checks that the key had the returned state at some point between the request and the response. */
  #checkQuorumRead(
    { clientName, key, observedIndex }: Invocation,
    node: KeyVersion | undefined,
  ): void {
    const invariant = 'quorum reads are linearizable';
    const lastChangeIndex = this.#store.lastChange(key, observedIndex);
    if (node !== undefined) {
      const { modifiedIndex, value } = node;
      const isFresh = modifiedIndex >= lastChangeIndex;
      this.#verdicts.expect(isFresh, invariant, () => {
        return `${clientName} read ${key} from index ${modifiedIndex}, but ${lastChangeIndex} had already been observed`;
      });
      const wasWritten = this.#store.event(modifiedIndex)?.node.value === value;
      this.#verdicts.expect(
        wasWritten,
        invariant,
        () => `${clientName} read ${value}, which was never written`,
      );
      this.observedIndex = Math.max(this.observedIndex, modifiedIndex);
      return;
    }
    const wasAbsent = this.#wasAbsentSince(key, lastChangeIndex);
    this.#verdicts.expect(
      wasAbsent,
      invariant,
      () => `${clientName} did not find ${key}, which was set at index ${lastChangeIndex}`,
    );
  }

  /** A non-quorum read may be stale, but must return a value that was really written. */
  #checkSerializableRead({ clientName, key }: Invocation, node: KeyVersion | undefined): void {
    if (node === undefined) return;
    const { modifiedIndex, value } = node;
    const event = this.#store.event(modifiedIndex);
    const wasWritten = event?.node.key === key && event.node.value === value;
    const invariant = 'plain reads tell what was written';
    this.#verdicts.expect(
      wasWritten,
      invariant,
      () => `${clientName} read ${key}=${value}, which was not written at index ${modifiedIndex}`,
    );
  }

  /** Whether the key was absent at `index` or at any later time. */
  #wasAbsentSince(key: string, index: number): boolean {
    for (let current = index; current < Infinity; current = this.#store.nextChange(key, current)) {
      const event = this.#store.event(current);
      if (event === undefined || event.node.value === undefined) return true;
    }
    return false;
  }
}
