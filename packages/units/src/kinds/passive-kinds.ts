// Maps each type of passive unit, which runs no process of its own, to its parser.
import { expandSpecifiers } from '../files/specifiers.js';
import type { SpecifierValues } from '../files/specifiers.js';
import type { Unit } from '../files/unit-file.js';
import { typeOf } from '../files/unit-name.js';
import { ignoredOptions } from '../options/known-options.js';
import { OptionValues } from '../options/option-values.js';
import type { KindOptions } from './kind-options.js';
import type { PassiveUnitFile, Watch, WatchParts } from './passive-unit.js';
import { readPath } from './path.js';
import { readSocket } from './socket.js';
import { readTimer } from './timer.js';

export const passiveKinds: ReadonlyMap<string, (options: KindOptions) => PassiveUnitFile> = new Map(
  [
    ['path', readPath],
    ['socket', readSocket],
    ['target', () => ({ watch: targetWatcher })],
    ['timer', readTimer],
  ],
);

/**
 * Returns undefined if the unit is not passive. Reports ignored options to `onIgnored`, and throws
 * UnitError if the unit cannot work as configured.
 */
export function readPassive(
  unit: Unit,
  specifiers: Omit<SpecifierValues, 'unit'>,
  onIgnored: (warning: string) => void,
): PassiveUnitFile | undefined {
  const read = passiveKinds.get(typeOf(unit.name));
  if (read === undefined) return undefined;
  ignoredOptions(unit).forEach(onIgnored);
  const values = new OptionValues(unit, onIgnored);
  const expand = (text: string, location = unit.name): string =>
    expandSpecifiers(text, { ...specifiers, unit: unit.name }, location);
  return read({ unit, values, expand, onIgnored });
}

/** A target watches nothing. It only pulls in the units that it wants and requires. */
function targetWatcher({ state }: WatchParts): Watch {
  return {
    begin: () => {
      state.set('active', 'active', { reason: undefined });
      return Promise.resolve();
    },
    end: () => undefined,
    pause: () => undefined,
    goOn: () => undefined,
  };
}
