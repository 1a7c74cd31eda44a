// The `list-machines`, `list-units` and `list-unit-files` commands, which print tables with
// selectable columns.
import type { UnitState } from '../model/snapshot.js';
import { isGlobal } from '../model/views.js';
import type { MachineView, UnitView } from '../model/views.js';
import type { Context } from './context.js';
import { MachineNames, shortId } from './machine-names.js';

type Columns<T> = Readonly<Record<string, (item: T) => string | Promise<string>>>;

export async function run(context: Context): Promise<number> {
  const { command, fleet, flags } = context;
  const isFull = flags.isOn('full');
  const names = new MachineNames(fleet);
  const placeOf = (id: string | undefined): string | Promise<string> =>
    id === undefined || id === '' ? '' : names.of(id, isFull);
  const shortHash = (hash: string): string => (isFull ? hash : hash.slice(0, 7));
  switch (command) {
    case 'list-machines':
      return print(context, machineColumns(isFull), () => fleet.machines());
    case 'list-units':
      return print(context, stateColumns(placeOf, shortHash), () => fleet.states());
    default:
      return print(context, unitColumns(placeOf, shortHash), () => fleet.units());
  }
}

function machineColumns(isFull: boolean): Columns<MachineView> {
  return {
    machine: ({ id }) => shortId(id, isFull),
    ip: ({ publicIp }) => publicIp,
    metadata: ({ metadata }) =>
      [...metadata]
        .map(([key, value]) => `${key}=${value}`)
        .sort()
        .join(','),
  };
}

type PlaceOf = (id: string | undefined) => string | Promise<string>;
type ShortHash = (hash: string) => string;

function stateColumns(placeOf: PlaceOf, shortHash: ShortHash): Columns<UnitState> {
  return {
    unit: ({ unit }) => unit,
    load: ({ loadState }) => loadState,
    active: ({ activeState }) => activeState,
    sub: ({ subState }) => subState,
    machine: ({ machineId }) => placeOf(machineId),
    hash: ({ hash }) => shortHash(hash),
  };
}

function unitColumns(placeOf: PlaceOf, shortHash: ShortHash): Columns<UnitView> {
  const target = (unit: UnitView): string | Promise<string> =>
    isGlobal(unit) ? 'global' : placeOf(unit.machineId);
  return {
    unit: ({ name }) => name,
    hash: ({ file }) => shortHash(file.hash),
    dstate: ({ targetState }) => targetState,
    state: (unit) => (isGlobal(unit) ? '' : unit.currentState),
    target,
    // The former name of the `target` column.
    tmachine: target,
    desc: ({ file }) =>
      file.options.find(({ section, name }) => section === 'Unit' && name === 'Description')
        ?.value ?? '',
    global: (unit) => String(isGlobal(unit)),
  };
}

async function print<T>(
  { flags, stdout, stderr }: Context,
  columns: Columns<T>,
  list: () => Promise<readonly T[]>,
): Promise<number> {
  const wanted = flags.text('fields').split(',');
  const unknown = wanted.find((name) => !Object.hasOwn(columns, name));
  if (unknown === '' && wanted.length === 1) {
    stderr('Must define output format\n');
    return 1;
  }
  if (unknown !== undefined) {
    const known = Object.keys(columns).join(',');
    stderr(`Invalid key in output format: ${JSON.stringify(unknown)}. Choose from ${known}\n`);
    return 1;
  }
  const rows: string[][] = flags.isOn('no-legend')
    ? []
    : [wanted.map((name) => name.toUpperCase())];
  for (const item of await list()) {
    const cells: string[] = [];
    for (const name of wanted) cells.push(oneLine((await columns[name]?.(item)) ?? ''));
    rows.push(cells);
  }
  stdout(renderTable(rows));
  return 0;
}

/** Replaces control characters, so that user-provided text can neither add columns nor control the terminal. */
function oneLine(text: string): string {
  return text === '' ? '-' : text.replace(/\p{Cc}+/gu, ' ');
}

const tabWidth = 8;

/** Renders a table as fleetctl does. Columns are separated by tabs and start at multiples of 8. */
function renderTable(rows: readonly (readonly string[])[]): string {
  const [first = []] = rows;
  const widths = first.map((_, column) => {
    const longest = Math.max(...rows.map((row) => lengthOf(row[column] ?? '')));
    return Math.ceil((longest + 1) / tabWidth) * tabWidth;
  });
  const tabs = (cell: string, column: number): string =>
    '\t'.repeat(Math.ceil(((widths[column] ?? 0) - lengthOf(cell)) / tabWidth));
  return rows
    .map((row) => row.map((cell, i) => (i === row.length - 1 ? cell : cell + tabs(cell, i))))
    .map((cells) => `${cells.join('')}\n`)
    .join('');
}

function lengthOf(text: string): number {
  return Array.from(text).length;
}
