// Generates short single-key histories of a store that sometimes ignores a precondition or serves an
// old version. Many requests get no response, and many responses lack indexes, so the search must branch.
import type { Prng } from '@corral/kit';
import type { Action, KeyVersion, Operation, Outcome } from '../../src/index.js';
import { findRejectionReason } from './brute-force.js';

export function makeFaultyHistory(random: Prng, length: number): readonly Operation[] {
  const [unknownRate, omitRate, overlap] = [
    random.next() * 0.7,
    random.below(3) / 2,
    1 + random.below(6),
  ];
  const isFaulty = (): boolean => random.below(2 * length) === 0;
  const reveal = (index: number): number => (random.next() < omitRate ? 0 : index);
  const report = (version: KeyVersion | undefined): KeyVersion | undefined => {
    if (version === undefined) return undefined;
    const modifiedIndex = reveal(version.modifiedIndex);
    return {
      ...version,
      modifiedIndex,
      createdIndex: modifiedIndex && reveal(version.createdIndex),
    };
  };
  /** The key's state at each index of the store. */
  const states: (KeyVersion | undefined)[] = [undefined, undefined];
  const readState = (): KeyVersion | undefined =>
    states.at(isFaulty() ? random.below(states.length) : -1);
  const execute = (action: Action): Outcome => {
    const before = readState();
    const index = random.below(2) * reveal(states.length - 1) || undefined;
    const reason = isFaulty() ? undefined : findRejectionReason({ action }, before);
    if (reason !== undefined) return { kind: 'refused', reason, index };
    if (action.kind === 'get')
      return {
        kind: 'ok',
        node: report(before),
        previous: undefined,
        ...(index === undefined ? {} : { index }),
      };
    const modifiedIndex = states.length;
    const isNew = action.kind === 'create' || (action.kind === 'set' && action.isPut !== true);
    const createdIndex = isNew || before === undefined ? modifiedIndex : before.createdIndex;
    const node =
      'value' in action ? { value: action.value, modifiedIndex, createdIndex } : undefined;
    const previous = random.below(3) === 0 ? report(readState()) : undefined;
    states.push(node);
    const hasIndex = node === undefined && index !== undefined;
    return {
      kind: 'ok',
      node: report(node),
      previous,
      ...(hasIndex ? { index: modifiedIndex } : {}),
    };
  };
  return Array.from({ length }, (_, time): Operation => {
    const action = pickAction(random);
    const request = {
      client: time,
      key: '/a',
      action,
      invokedAt: Math.max(0, time - random.below(overlap)),
    };
    if (action.kind === 'get' || random.next() >= unknownRate)
      return { ...request, returnedAt: time + random.below(overlap), outcome: execute(action) };
    if (random.below(4) > 0) execute(action);
    return { ...request, returnedAt: undefined, outcome: { kind: 'unknown' } };
  }).sort((a, b) => a.invokedAt - b.invokedAt);
}

function pickAction(random: Prng): Action {
  const value = 'abc'.charAt(random.below(3));
  const previous = { value: 'abc'.charAt(random.below(3)) };
  const writes: readonly Action[] = [
    { kind: 'set', value },
    { kind: 'set', value, isPut: true },
    { kind: 'create', value },
    { kind: 'update', value },
    { kind: 'delete' },
    { kind: 'compareAndSwap', value, previous },
    { kind: 'compareAndDelete', previous },
  ];
  return writes[random.below(writes.length + 3)] ?? { kind: 'get', quorum: true };
}
