// Maps each type of passive unit, which runs no process of its own, to its parser.
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import type { Unit } from '../files/unit-file.js';
import { unitType } from '../files/unit-name.js';
import { ignoredOptionWarnings } from '../options/known-options.js';
import { OptionValues } from '../options/option-values.js';
import type { UnitParseContext } from './kind-options.js';
import type { PassiveUnitConfig, TriggerWatcher, TriggerWatcherContext } from './passive-unit.js';
import { readPathUnit } from './path.js';
import { readSocketUnit } from './socket.js';
import { readTimerUnit } from './timer.js';

export const passiveUnitParsers: ReadonlyMap<
  string,
  (options: UnitParseContext) => PassiveUnitConfig
> = new Map([
  ['path', readPathUnit],
  ['socket', readSocketUnit],
  ['target', () => ({ createWatcher: createTargetWatcher })],
  ['timer', readTimerUnit],
]);

/**
 * Parses a path, socket, target or timer unit, and returns undefined for other types. Reports
 * ignored options to `onIgnored`, and throws UnitError if the unit cannot work as configured.
 */
export function readPassiveUnit(
  unit: Unit,
  specifiers: Omit<SpecifierValues, 'unit'>,
  onIgnored: (warning: string) => void,
): PassiveUnitConfig | undefined {
  const read = passiveUnitParsers.get(unitType(unit.name));
  if (read === undefined) return undefined;
  ignoredOptionWarnings(unit).forEach(onIgnored);
  const values = new OptionValues(unit, onIgnored);
  const expand = (text: string, location = unit.name): string =>
    expandSpecifiers(text, { ...specifiers, unit: unit.name }, location);
  return read({ unit, values, expand, onIgnored });
}

/**
 * Creates the no-op watcher of a target unit, which exists only to pull in its Wants= and Requires=
 * dependencies.
 */
function createTargetWatcher({ state }: TriggerWatcherContext): TriggerWatcher {
  return {
    start: () => {
      state.set('active', 'active', { reason: undefined });
      return Promise.resolve();
    },
    stop: () => undefined,
    pause: () => undefined,
    resume: () => undefined,
  };
}
