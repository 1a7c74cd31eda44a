// Two runs beside each other, row by row. Their requests meet by name, since each run takes its own time.
import { endId } from './steps.js';
import type { Step } from './steps.js';

/** One side is missing where only one of the runs has the step. */
export type Row = { readonly shown?: Step | undefined; readonly plain?: Step | undefined };

export function sideBySide(shown: readonly Step[], plain: readonly Step[]): readonly Row[] {
  const rows: Row[] = [];
  let [left, right] = [0, 0];
  for (const pair of [...inCommonOrder(shown, plain), [shown.length, plain.length] as const]) {
    for (; left < pair[0]; left += 1) rows.push({ shown: shown[left] });
    for (; right < pair[1]; right += 1) rows.push({ plain: plain[right] });
    if (left < shown.length) rows.push({ shown: shown[left], plain: plain[right] });
    left += 1;
    right += 1;
  }
  return rows;
}

type Link = {
  readonly left: number;
  readonly right: number;
  readonly before: Link | undefined;
};

/** The most steps that both have in the same order, as their places. */
function inCommonOrder(
  shown: readonly Step[],
  plain: readonly Step[],
): readonly (readonly [number, number])[] {
  const places = new Map(plain.map(({ id }, place) => [id, place]));
  // The best chain of each length is the one that ends first, since most can follow it.
  const best: Link[] = [];
  for (const [left, { id }] of shown.entries()) {
    const right = id === undefined ? undefined : places.get(id);
    if (right === undefined) continue;
    const length = lengthBefore(right, best);
    best[length] = { left, right, before: best[length - 1] };
  }
  const pairs: (readonly [number, number])[] = [];
  for (let link = best.at(-1); link !== undefined; link = link.before) {
    pairs.push([link.left, link.right]);
  }
  return pairs.reverse();
}

/** Of the longest chain that ends before this place; the chains end in rising order. */
function lengthBefore(place: number, best: readonly Link[]): number {
  let [low, high] = [0, best.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((best[middle]?.right ?? place) < place) low = middle + 1;
    else high = middle;
  }
  return low;
}

export type Difference = { readonly row: Row; readonly text: string };

/**
 * What the program did differently, or was told, once the failure had hit it. These are no differences: a request
 * that was refused is sent again, requests come in another order, or reads and watches come more or less often.
 */
export function firstDifference(rows: readonly Row[]): Difference | undefined {
  const hit = rows.findIndex(({ shown }) => shown?.isHit);
  const ids = { shown: idsOf(rows, 'shown'), plain: idsOf(rows, 'plain') };
  const failed = rows[hit];
  const isMended = ({ text, said }: Step): boolean =>
    failed?.shown?.arrows.go === 'broken' &&
    text === failed.shown.text &&
    said === failed.plain?.said;
  const isNew = ({ id, isRoutine }: Step, others: ReadonlySet<string>): boolean =>
    id !== undefined && !others.has(id) && !(isRoutine && others.has(id.replace(/\d+$/, '1')));
  for (const row of rows.slice(hit + 1)) {
    const { shown, plain } = row;
    if (shown?.isHit || shown?.id === endId || plain?.id === endId) continue;
    if (shown !== undefined && plain !== undefined) {
      if (shown.said === plain.said) continue;
      return { row, text: `“${shown.said}” instead of “${plain.said}” for ${shown.text}` };
    }
    if (shown !== undefined && isNew(shown, ids.plain) && !isMended(shown)) {
      const answer = shown.said === '' ? '' : `: ${shown.said}`;
      return { row, text: `${shown.text} occurred only with the fault${answer}` };
    }
    if (plain !== undefined && isNew(plain, ids.shown)) {
      return { row, text: `${plain.text} occurred only without the fault` };
    }
  }
  return undefined;
}

function idsOf(rows: readonly Row[], side: keyof Row): ReadonlySet<string> {
  return new Set(rows.flatMap((row) => row[side]?.id ?? []));
}
