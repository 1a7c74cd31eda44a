// Decides whether the clients of two stores observed the same behavior. An outage varies between
// runs even with one store, so shares of clients are compared with a wide tolerance, and times
// within a factor of two.
import type { Outcome, Sightings } from './outage.js';

/** One kind of outcome, with the share of clients that observed it and their median time. */
export type Share = { readonly what: string; readonly share: number; readonly ms: number };

export type Compared = {
  readonly row: string;
  readonly sides: readonly [readonly Share[], readonly Share[]];
  readonly isAlike: boolean;
};

const shareBand = 0.5;
/** An outcome is ignored as noise if its share is below this for both stores. */
const shareMin = 0.2;
const factorMax = 2;
/** A busy host alone causes time differences of this size. */
const noticedMs = 150;

export function compare(one: Sightings, other: Sightings): readonly Compared[] {
  return [...one.keys()].map((row) => {
    const sides = [sharesOf(one.get(row) ?? []), sharesOf(other.get(row) ?? [])] as const;
    return { row, sides, isAlike: isAlike(...sides) };
  });
}

/** Groups outcomes by their result, with the most frequent first. */
export function sharesOf(outcomes: readonly Outcome[]): readonly Share[] {
  const kinds = [...new Set(outcomes.map(({ what }) => what))];
  return kinds
    .map((what) => {
      const times = outcomes.filter((one) => one.what === what).map(({ ms }) => ms);
      times.sort((a, b) => a - b);
      const ms = times[Math.floor(times.length / 2)] ?? 0;
      return { what, share: times.length / outcomes.length, ms };
    })
    .sort((a, b) => b.share - a.share);
}

function isAlike(one: readonly Share[], other: readonly Share[]): boolean {
  const kinds = new Set([...one, ...other].map(({ what }) => what));
  return [...kinds].every((what) => {
    const [a, b] = [one, other].map((side) => side.find((share) => share.what === what));
    const [mine, theirs] = [a?.share ?? 0, b?.share ?? 0];
    if (Math.max(mine, theirs) < shareMin) return true;
    if (Math.abs(mine - theirs) > shareBand) return false;
    return a === undefined || b === undefined || areClose(a.ms, b.ms);
  });
}

function areClose(a: number, b: number): boolean {
  const [less, more] = a < b ? [a, b] : [b, a];
  return more - less <= noticedMs || more <= factorMax * less;
}

/** Formats the comparison as a Markdown table. */
export function tableOf(rows: readonly Compared[], stores: readonly [string, string]): string {
  const lines = rows.map(({ row, sides, isAlike }) => {
    const cells = [row, ...sides.map(textOf), isAlike ? 'yes' : '**no**'];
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
function textOf(shares: readonly Share[]): string {
  return shares
    .filter(({ share }) => share >= shareMin)
    .map(({ what, share, ms }) => {
      const part = share > 0.99 ? '' : `${Math.round(share * 100)} % `;
      const words = what.replace(/^\d+ (etcdserver: )?/, '');
      return `${part}${words}${ms < 1 ? '' : ` after ${(ms / 1000).toFixed(1)} s`}`;
    })
    .join('; ');
}
