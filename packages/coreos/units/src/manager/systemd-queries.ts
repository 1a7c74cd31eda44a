// Reads the states of this machine's units over D-Bus. It requests single properties, because
// `systemctl show` makes systemd compute hundreds for each unit. (org.freedesktop.systemd1(5))
import { realpathSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';
import { unitType } from '../files/unit-name.js';
import type { DbusClient } from './dbus-client.js';
import { runtimeLinkDir } from './systemctl.js';
import { timestampProperties } from './systemctl-output.js';
import { formatStates } from './unit-manager.js';
import type { ActiveState, LoadState, UnitStatus } from './unit-manager.js';

type UnitRow = readonly [
  name: string,
  description: string,
  loadState: LoadState,
  activeState: ActiveState,
  subState: string,
  following: string,
  path: string,
];

const manager = {
  path: '/org/freedesktop/systemd1',
  interface: 'org.freedesktop.systemd1.Manager',
};
const typesWithoutResult = new Set(['Target', 'Device', 'Slice']);

export async function queryUnitList(client: DbusClient): Promise<ReadonlyMap<string, string>> {
  return new Map(
    (await queryRows(client)).map(([name, , loadState, activeState, subState]) => [
      name,
      formatStates({ loadState, activeState, subState }),
    ]),
  );
}

export async function queryStates(
  client: DbusClient,
  names?: readonly string[],
): Promise<readonly UnitStatus[]> {
  const rows = await queryRows(client, names);
  if (names !== undefined && rows.length !== names.length) {
    throw new Error('systemd skipped a unit name');
  }
  // systemd resolves an alias to the real unit name. Report the name that the caller used instead.
  return Promise.all(rows.map((row, i) => queryStatus(client, names?.[i] ?? row[0], row)));
}

function queryRows(client: DbusClient, names?: readonly string[]): Promise<readonly UnitRow[]> {
  const method =
    names === undefined
      ? { member: 'ListUnits', args: [] }
      : { member: 'ListUnitsByNames', args: [names] };
  return client.call({ ...manager, ...method }) as Promise<readonly UnitRow[]>;
}

async function queryStatus(client: DbusClient, name: string, row: UnitRow): Promise<UnitStatus> {
  const [, description, loadState, activeState, subState, , path] = row;
  const get = <T>(owner: string, property: string): Promise<T> =>
    client.call({
      path,
      interface: 'org.freedesktop.DBus.Properties',
      member: 'Get',
      args: [`org.freedesktop.systemd1.${owner}`, property],
    }) as Promise<T>;
  const type = unitType(name).replace(/^./, (letter) => letter.toUpperCase());
  const [file, sinceUs, result, mainPid] = await Promise.all([
    get<string>('Unit', 'FragmentPath'),
    get<number>('Unit', timestampProperties[activeState]),
    typesWithoutResult.has(type) ? 'success' : get<string>(type, 'Result'),
    type === 'Service' && activeState !== 'inactive' ? get<number>(type, 'MainPID') : 0,
  ]);
  return {
    name,
    loadState,
    activeState,
    subState,
    result,
    reason: undefined,
    description,
    mainPid: mainPid > 0 ? mainPid : undefined,
    fragmentPath: file === '' ? undefined : resolveRuntimeLink(file),
    since: sinceUs > 0 ? Math.floor(sinceUs / 1000) : undefined,
  };
}

function resolveRuntimeLink(path: string): string {
  if (!path.startsWith(runtimeLinkDir)) return path;
  return tryOrUndefined(() => realpathSync.native(path)) ?? path;
}
