// Parses the output of systemctl(1) into unit states. It has no side effects.
import { parseShowOutput } from './show-output.js';
import type { ActiveState, LoadState, UnitStatus } from './unit-manager.js';

/** Maps each ActiveState to the property that records when the unit entered that state. */
export const timestampProperties: Readonly<Record<ActiveState, string>> = {
  active: 'ActiveEnterTimestamp',
  reloading: 'ActiveEnterTimestamp',
  inactive: 'InactiveEnterTimestamp',
  failed: 'InactiveEnterTimestamp',
  activating: 'InactiveExitTimestamp',
  deactivating: 'ActiveExitTimestamp',
  maintenance: 'InactiveEnterTimestamp',
};

export const showProperties = [
  'Id',
  'LoadState',
  'ActiveState',
  'SubState',
  'Result',
  'Description',
  'MainPID',
  'FragmentPath',
  ...new Set(Object.values(timestampProperties)),
].join(',');

/** Parses the `showProperties` that `systemctl show --timestamp=unix` prints. */
export function parseUnitStatuses(output: string): readonly UnitStatus[] {
  return parseShowOutput(output.trim()).map((unit) => {
    const property = (key: string): string => unit.get(key) ?? '';
    const activeState = property('ActiveState') as ActiveState;
    const mainPid = Number(property('MainPID'));
    const since = Number(property(timestampProperties[activeState]).replace('@', ''));
    return {
      name: property('Id'),
      loadState: property('LoadState') as LoadState,
      activeState,
      subState: property('SubState'),
      result: property('Result') || 'success',
      reason: undefined,
      description: property('Description'),
      mainPid: mainPid > 0 ? mainPid : undefined,
      fragmentPath: property('FragmentPath') || undefined,
      since: since > 0 ? since * 1000 : undefined,
    };
  });
}

/**
 * Parses `systemctl list-units --plain --no-legend`. Maps each unit name to a string such as
 * "loaded active running".
 */
export function parseListUnitsOutput(output: string): ReadonlyMap<string, string> {
  const rows = output.split('\n').map((line) => line.trim().split(/ +/));
  return new Map(
    rows.flatMap(([name = '', ...columns]) =>
      name === '' ? [] : [[name, columns.slice(0, 3).join(' ')] as const],
    ),
  );
}
