// Lists all scenarios of the fault matrix in order of their IDs, and selects them by command-line
// arguments.
import { clockScenarios } from './clocks.js';
import { crashScenarios } from './crashes.js';
import { overloadScenarios } from './overload.js';
import { corruptionScenarios } from './corruption.js';
import { discoveryScenarios } from './discovery.js';
import { diskScenarios } from './disks.js';
import { enduranceScenarios } from './endurance.js';
import { linkScenarios } from './links.js';
import { membershipScenarios } from './membership.js';
import { partitionScenarios } from './partitions.js';
import { pauseScenarios } from './pauses.js';
import { resourceScenarios } from './resources.js';
import { proxyScenarios } from './proxies.js';
import type { Scenario } from './scenario.js';

export const allScenarios: readonly Scenario[] = [
  ...crashScenarios,
  ...pauseScenarios,
  ...partitionScenarios,
  ...linkScenarios,
  ...clockScenarios,
  ...diskScenarios,
  ...corruptionScenarios,
  ...membershipScenarios,
  ...discoveryScenarios,
  ...proxyScenarios,
  ...overloadScenarios,
  ...resourceScenarios,
  ...enduranceScenarios,
].sort((a, b) => parseIdNumber(a) - parseIdNumber(b));

/**
 * Returns the scenarios that the selectors match, or undefined if any selector matches nothing.
 * `E5` selects E5 and its variants, `E5b` selects only that variant, and `E7-E12` selects a range.
 * Without selectors, returns all scenarios. Opt-in scenarios are included only if selected by ID.
 */
export function selectScenarios(selectors: readonly string[]): readonly Scenario[] | undefined {
  if (selectors.length === 0) return allScenarios.filter((scenario) => scenario.isOptIn !== true);
  const matchesBySelector = selectors.map((selector) =>
    allScenarios.filter((scenario) => matchesSelector(scenario, selector)),
  );
  if (matchesBySelector.some((matches) => matches.length === 0)) return undefined;
  return allScenarios.filter((scenario) =>
    matchesBySelector.some((matches) => matches.includes(scenario)),
  );
}

function matchesSelector(scenario: Scenario, selector: string): boolean {
  const number = parseIdNumber(scenario);
  const [, first, last] = /^E?(\d+)-E?(\d+)$/i.exec(selector) ?? [];
  if (first !== undefined) {
    return number >= Number(first) && number <= Number(last) && scenario.isOptIn !== true;
  }
  const id = selector.replace(/^E?(?=\d)/i, 'E');
  return scenario.id === id || `E${number}` === id;
}

/** An ID without a number gives Infinity, so that it sorts last. */
function parseIdNumber({ id }: Scenario): number {
  const number = Number.parseInt(id.slice(1), 10);
  return Number.isNaN(number) ? Infinity : number;
}
