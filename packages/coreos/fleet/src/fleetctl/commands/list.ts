// The `list-machines`, `list-units` and `list-unit-files` commands, which print tables with
// selectable columns.
import type { UnitState } from '../../model/snapshot.js';
import { isGlobal } from '../../model/views.js';
import type { MachineView, UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { MachineNameResolver, shortId } from './machine-name-resolver.js';

type Columns<T> = Readonly<Record<string, (item: T) => string | Promise<string>>>;

export async function run(context: CommandContext): Promise<number> {
  const { command, fleet, flags } = context;
  const isFull = flags.isOn('full');
  const names = new MachineNameResolver(fleet);
  const formatMachine = (id: string | undefined): string | Promise<string> =>
    id === undefined || id === '' ? '' : names.format(id, isFull);
  const formatHash = (hash: string): string => (isFull ? hash : hash.slice(0, 7));
  switch (command) {
    case 'list-machines':
      return printTable(context, machineColumns(isFull), () => fleet.machines());
    case 'list-units':
      return printTable(context, stateColumns(formatMachine, formatHash), () => fleet.states());
    default:
      return printTable(context, unitColumns(formatMachine, formatHash), () => fleet.units());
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

type MachineFormatter = (id: string | undefined) => string | Promise<string>;
type HashFormatter = (hash: string) => string;

function stateColumns(
  formatMachine: MachineFormatter,
  formatHash: HashFormatter,
): Columns<UnitState> {
  return {
    unit: ({ unit }) => unit,
    load: ({ loadState }) => loadState,
    active: ({ activeState }) => activeState,
    sub: ({ subState }) => subState,
    machine: ({ machineId }) => formatMachine(machineId),
    hash: ({ hash }) => formatHash(hash),
  };
}

function unitColumns(
  formatMachine: MachineFormatter,
  formatHash: HashFormatter,
): Columns<UnitView> {
  const target = (unit: UnitView): string | Promise<string> =>
    isGlobal(unit) ? 'global' : formatMachine(unit.machineId);
  return {
    unit: ({ name }) => name,
    hash: ({ file }) => formatHash(file.hash),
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

async function printTable<T>(
  { flags, stdout, stderr }: CommandContext,
  columns: Columns<T>,
  list: () => Promise<readonly T[]>,
): Promise<number> {
  const fields = flags.text('fields').split(',');
  const unknownField = fields.find((name) => !Object.hasOwn(columns, name));
  if (unknownField === '' && fields.length === 1) {
    stderr('Must define output format\n');
    return 1;
  }
  if (unknownField !== undefined) {
    const validFields = Object.keys(columns).join(',');
    stderr(
      `Invalid key in output format: ${JSON.stringify(unknownField)}. Choose from ${validFields}\n`,
    );
    return 1;
  }
  const rows: string[][] = flags.isOn('no-legend')
    ? []
    : [fields.map((name) => name.toUpperCase())];
  for (const item of await list()) {
    const cells: string[] = [];
    for (const name of fields) cells.push(sanitizeCell((await columns[name]?.(item)) ?? ''));
    rows.push(cells);
  }
  stdout(renderTable(rows));
  return 0;
}

/**
 * Replaces control characters with spaces, so that user-provided text cannot add columns or inject
 * terminal escapes.
 */
function sanitizeCell(text: string): string {
  return text === '' ? '-' : text.replace(/\p{Cc}+/gu, ' ');
}

const tabWidth = 8;

/** Renders a table as fleetctl does. Columns are separated by tabs and start at multiples of 8. */
function renderTable(rows: readonly (readonly string[])[]): string {
  const [firstRow = []] = rows;
  const widths = firstRow.map((_, column) => {
    const longest = Math.max(...rows.map((row) => codePointCount(row[column] ?? '')));
    return Math.ceil((longest + 1) / tabWidth) * tabWidth;
  });
  const tabs = (cell: string, column: number): string =>
    '\t'.repeat(Math.ceil(((widths[column] ?? 0) - codePointCount(cell)) / tabWidth));
  return rows
    .map((row) => row.map((cell, i) => (i === row.length - 1 ? cell : cell + tabs(cell, i))))
    .map((cells) => `${cells.join('')}\n`)
    .join('');
}

function codePointCount(text: string): number {
  return Array.from(text).length;
}
