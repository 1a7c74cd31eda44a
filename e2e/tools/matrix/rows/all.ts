// Lists all scenarios of the fault matrix in order of their IDs, and selects them by command-line
// arguments.
import { clocks } from './clocks.js';
import { crashes } from './crashes.js';
import { crowds } from './crowds.js';
import { damage } from './damage.js';
import { discovery } from './discovery.js';
import { disks } from './disks.js';
import { endurance } from './endurance.js';
import { links } from './links.js';
import { membership } from './membership.js';
import { partitions } from './partitions.js';
import { pauses } from './pauses.js';
import { power } from './power.js';
import { proxies } from './proxies.js';
import type { Row } from './row.js';

export const rows: readonly Row[] = [
  ...crashes,
  ...pauses,
  ...partitions,
  ...links,
  ...clocks,
  ...disks,
  ...damage,
  ...membership,
  ...discovery,
  ...proxies,
  ...crowds,
  ...power,
  ...endurance,
].sort((a, b) => numberOf(a) - numberOf(b));

/**
 * Returns the scenarios that the selectors match, or undefined if a selector matches none. `E5`
 * matches E5 and its variants such as E5b, `E5b` matches only that variant, and `E7-E12` is a
 * range. Without selectors, returns all scenarios that are not opt-in.
 */
export function chooseRows(words: readonly string[]): readonly Row[] | undefined {
  if (words.length === 0) return rows.filter((row) => row.onlyNamed !== true);
  const chosen = words.map((word) => rows.filter((row) => isNamed(row, word)));
  if (chosen.some((some) => some.length === 0)) return undefined;
  return rows.filter((row) => chosen.some((some) => some.includes(row)));
}

function isNamed(row: Row, word: string): boolean {
  const number = numberOf(row);
  const [, first, last] = /^E?(\d+)-E?(\d+)$/i.exec(word) ?? [];
  if (first !== undefined) {
    return number >= Number(first) && number <= Number(last) && row.onlyNamed !== true;
  }
  const name = word.replace(/^E?(?=\d)/i, 'E');
  return row.id === name || `E${number}` === name;
}

/** Returns Infinity for an ID without a number, so that it sorts last. */
function numberOf({ id }: Row): number {
  const number = Number.parseInt(id.slice(1), 10);
  return Number.isNaN(number) ? Infinity : number;
}
