// Groups lost writes by time, because a run can lose writes more than once, and for different reasons.
import type { History, Operation } from './history.js';

/** Lost writes this close together belong to one loss, even if another node's writes between them survived. */
const lossGapMsMax = 1_000;

type Loss = {
  readonly count: number;
  /** When the first lost write was acknowledged. */
  readonly from: number;
  /** When the last lost write was acknowledged. */
  readonly to: number;
  /** When the first write that was sent after the loss was acknowledged, or Infinity. */
  readonly resumedAt: number;
};

/** Returns the largest group of lost writes. An outage does not split a group, but a period of surviving writes does. */
export function findLargestLoss(
  { operations }: History,
  lost: readonly Operation[],
): Loss | undefined {
  const lostWrites = new Set(lost);
  const writes = operations
    .filter(({ action, outcome }) => action.kind !== 'get' && outcome.kind === 'ok')
    .sort((a, b) => respondedAt(a) - respondedAt(b));
  const losses: { count: number; readonly from: number; to: number }[] = [];
  let followsSurvivor = false;
  for (const write of writes) {
    const isLost = lostWrites.has(write);
    if (isLost) {
      const time = respondedAt(write);
      const loss = losses.at(-1);
      if (loss === undefined || (followsSurvivor && time - loss.to > lossGapMsMax))
        losses.push({ count: 1, from: time, to: time });
      else {
        loss.count += 1;
        loss.to = time;
      }
    }
    followsSurvivor = !isLost;
  }
  const [largest] = losses.sort((a, b) => b.count - a.count);
  if (largest === undefined) return undefined;
  const nextWrite = writes.find(({ invokedAt }) => invokedAt > largest.to);
  return { ...largest, resumedAt: nextWrite?.returnedAt ?? Infinity };
}

export function respondedAt({ invokedAt, returnedAt = invokedAt }: Operation): number {
  return returnedAt;
}
