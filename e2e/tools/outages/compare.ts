// Decides whether the clients of two stores observed the same behavior during an outage. Results
// vary between runs even for one store, so the comparison is loose. The fraction of clients with
// each outcome may differ widely, and times may differ by a factor of two.
import { formatSeconds } from '@corral/kit';
import type { Outcome, Observations } from './outage.js';

/** `share` is the fraction of clients that observed `result`, and `ms` is their median time. */
export type OutcomeShare = { readonly result: string; readonly share: number; readonly ms: number };

export type ComparisonRow = {
  readonly label: string;
  readonly sides: readonly [readonly OutcomeShare[], readonly OutcomeShare[]];
  readonly isSimilar: boolean;
};

const shareTolerance = 0.5;
/** An outcome is compared only if at least this fraction of one store's clients observed it. */
const shareMin = 0.2;
const timeFactorMax = 2;
/** Time differences up to this size are ignored, because a busy host alone can cause them. */
const timeToleranceMs = 150;

export function compareObservations(
  first: Observations,
  second: Observations,
): readonly ComparisonRow[] {
  return [...first.keys()].map((label) => {
    const sides = [
      computeShares(first.get(label) ?? []),
      computeShares(second.get(label) ?? []),
    ] as const;
    return { label, sides, isSimilar: areSharesSimilar(...sides) };
  });
}

/** The most frequent result comes first. */
export function computeShares(outcomes: readonly Outcome[]): readonly OutcomeShare[] {
  const kinds = [...new Set(outcomes.map(({ result }) => result))];
  return kinds
    .map((result) => {
      const times = outcomes.filter((outcome) => outcome.result === result).map(({ ms }) => ms);
      times.sort((a, b) => a - b);
      const ms = times[Math.floor(times.length / 2)] ?? 0;
      return { result, share: times.length / outcomes.length, ms };
    })
    .sort((a, b) => b.share - a.share);
}

function areSharesSimilar(
  first: readonly OutcomeShare[],
  second: readonly OutcomeShare[],
): boolean {
  const kinds = new Set([...first, ...second].map(({ result }) => result));
  return [...kinds].every((result) => {
    const [firstEntry, secondEntry] = [first, second].map((side) =>
      side.find((share) => share.result === result),
    );
    const [firstShare, secondShare] = [firstEntry?.share ?? 0, secondEntry?.share ?? 0];
    if (Math.max(firstShare, secondShare) < shareMin) return true;
    if (Math.abs(firstShare - secondShare) > shareTolerance) return false;
    return (
      firstEntry === undefined ||
      secondEntry === undefined ||
      areTimesClose(firstEntry.ms, secondEntry.ms)
    );
  });
}

function areTimesClose(aMs: number, bMs: number): boolean {
  const [shorterMs, longerMs] = aMs < bMs ? [aMs, bMs] : [bMs, aMs];
  return longerMs - shorterMs <= timeToleranceMs || longerMs <= timeFactorMax * shorterMs;
}

export function formatTable(
  rows: readonly ComparisonRow[],
  stores: readonly [string, string],
): string {
  const lines = rows.map(({ label, sides, isSimilar }) => {
    const cells = [label, ...sides.map(formatShares), isSimilar ? 'yes' : '**no**'];
    return `| ${cells.join(' | ')} |`;
  });
  return [
    `| outage: client | ${stores.join(' | ')} | alike |`,
    '| --- | --- | --- | --- |',
    ...lines,
  ]
    .map((line) => `${line}\n`)
    .join('');
}

/**
 * Formats one cell, such as "60 % ok after 0.1 s; 40 % no answer after 15.0 s". Rare outcomes and
 * status codes are omitted.
 */
function formatShares(shares: readonly OutcomeShare[]): string {
  return shares
    .filter(({ share }) => share >= shareMin)
    .map(({ result, share, ms }) => {
      const percentage = share > 0.99 ? '' : `${Math.round(share * 100)} % `;
      const message = result.replace(/^\d+ (etcdserver: )?/, '');
      return `${percentage}${message}${ms < 1 ? '' : ` after ${formatSeconds(ms)}`}`;
    })
    .join('; ');
}
