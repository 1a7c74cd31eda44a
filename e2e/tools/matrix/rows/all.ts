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
].sort((a, b) => parseIdNumber(a) - parseIdNumber(b));

/**
 * Returns the scenarios that the selectors match, or undefined if a selector matches none. `E5`
 * matches E5 and its variants such as E5b, `E5b` matches only that variant, and `E7-E12` is a
 * range. Without selectors, returns all scenarios that are not opt-in.
 */
export function chooseRows(selectors: readonly string[]): readonly Row[] | undefined {
  if (selectors.length === 0) return rows.filter((scenario) => scenario.onlyNamed !== true);
  const matchesBySelector = selectors.map((selector) =>
    rows.filter((scenario) => matchesSelector(scenario, selector)),
  );
  if (matchesBySelector.some((matches) => matches.length === 0)) return undefined;
  return rows.filter((scenario) => matchesBySelector.some((matches) => matches.includes(scenario)));
}

function matchesSelector(scenario: Row, selector: string): boolean {
  const number = parseIdNumber(scenario);
  const [, first, last] = /^E?(\d+)-E?(\d+)$/i.exec(selector) ?? [];
  if (first !== undefined) {
    return number >= Number(first) && number <= Number(last) && scenario.onlyNamed !== true;
  }
  const id = selector.replace(/^E?(?=\d)/i, 'E');
  return scenario.id === id || `E${number}` === id;
}

/** Returns Infinity for an ID without a number, so that it sorts last. */
function parseIdNumber({ id }: Row): number {
  const number = Number.parseInt(id.slice(1), 10);
  return Number.isNaN(number) ? Infinity : number;
}
