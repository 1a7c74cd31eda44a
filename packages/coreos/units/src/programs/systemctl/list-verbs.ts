// The verbs of systemctl(1) that print tables.
import { globToRegExp } from '../../files/glob.js';
import type { UnitStatus } from '../../manager/unit-manager.js';
import { toUnitName } from '../program.js';
import { splitListOption } from './options.js';
import type { VerbContext, Verb } from './options.js';
import { formatTimeAgo, formatTimeLeft, formatTimestamp } from './times.js';

export const listVerbs: Readonly<Record<string, Verb>> = {
  'list-units': listUnits,
  'list-unit-files': listUnitFiles,
  'list-timers': listTimers,
};

const legend = `
LOAD   = Reflects whether the unit definition was properly loaded.
ACTIVE = The high-level unit activation state, i.e. generalization of SUB.
SUB    = The low-level unit activation state, values depend on unit type.
`;

async function listUnits(context: VerbContext): Promise<number> {
  const { control, options, stdout } = context;
  const states = options.failed === true ? ['failed'] : splitListOption(options.state);
  const isShown = ({ loadState, activeState, subState }: UnitStatus): boolean => {
    if (states !== undefined) {
      return [loadState, activeState, subState].some((state) => states.includes(state));
    }
    return options.all === true || activeState !== 'inactive';
  };
  const units = (await control.units.states()).filter(
    (unit) => matchesFilters(unit.name, context) && isShown(unit),
  );
  const isPlain = options.plain === true;
  const rows = units.map((unit) => [
    ...(isPlain ? [] : [needsAttention(unit) ? '●' : ' ']),
    unit.name,
    unit.loadState,
    unit.activeState,
    unit.subState,
    unit.description,
  ]);
  const header = [...(isPlain ? [] : [' ']), 'UNIT', 'LOAD', 'ACTIVE', 'SUB', 'DESCRIPTION'];
  if (!printTable(context, header, rows)) return 0;
  if (units.length > 0) stdout(legend);
  const showsInactive = options.all === true || states !== undefined;
  const hint = showsInactive ? '' : ' Pass --all to see loaded but inactive units, too.';
  stdout(`${units.length} loaded units listed.${hint}\n`);
  if (states === undefined) {
    stdout("To show all installed unit files use 'systemctl list-unit-files'.\n");
  }
  return 0;
}

/** The timer that elapses next is listed first. */
async function listTimers(context: VerbContext): Promise<number> {
  const { control, options, stdout, clock, args } = context;
  const now = clock.wallTime();
  const matchesArgs = (name: string): boolean =>
    args.length === 0 ||
    args.some((pattern) =>
      [name, name.replace(/\.timer$/, '')].some((candidate) =>
        globToRegExp(pattern).test(candidate),
      ),
    );
  const timers = (await control.units.states())
    .filter(({ name }) => name.endsWith('.timer') && matchesArgs(name))
    .filter(({ activeState }) => options.all === true || activeState === 'active')
    .sort((a, b) => (a.trigger?.next ?? Infinity) - (b.trigger?.next ?? Infinity) || 0);
  const rows = timers.map(({ name, trigger }) => {
    const { next, last, unit = '-' } = trigger ?? {};
    return [
      ...(next === undefined ? ['-', '-'] : [formatTimestamp(next), formatTimeLeft(next - now)]),
      ...(last === undefined ? ['-', '-'] : [formatTimestamp(last), formatTimeAgo(now - last)]),
      name,
      unit,
    ];
  });
  const header = ['NEXT', 'LEFT', 'LAST', 'PASSED', 'UNIT', 'ACTIVATES'];
  if (!printTable(context, header, rows)) return 0;
  stdout(`\n${timers.length} timers listed.\n`);
  if (options.all !== true) stdout('Pass --all to see loaded but inactive timers, too.\n');
  return 0;
}

function needsAttention({ loadState, activeState }: UnitStatus): boolean {
  return loadState !== 'loaded' || activeState === 'failed';
}

async function listUnitFiles(context: VerbContext): Promise<number> {
  const { control, options, stdout } = context;
  const states = splitListOption(options.state);
  const files = (await control.files.list()).filter(
    ({ name, state }) => matchesFilters(name, context) && (states?.includes(state) ?? true),
  );
  // The PRESET column shows "enabled", which is systemd's default when there are no preset files.
  const rows = files.map(({ name, state }) => [
    name,
    state,
    /^(enabled|disabled)/.test(state) ? 'enabled' : '-',
  ]);
  if (!printTable(context, ['UNIT FILE', 'STATE', 'PRESET'], rows)) return 0;
  stdout(`\n${files.length} unit files listed.\n`);
  return files.length === 0 ? 1 : 0;
}

/** Whether the unit matches --type and the patterns that follow the verb. */
function matchesFilters(name: string, { args, options }: VerbContext): boolean {
  const types = splitListOption(options.type);
  if (types !== undefined && !types.some((type) => name.endsWith(`.${type}`))) return false;
  return args.length === 0 || args.some((pattern) => globToRegExp(toUnitName(pattern)).test(name));
}

type Row = readonly string[];

/**
 * Prints rows in aligned columns. Returns whether the caller should print a footer, which is false
 * with --no-legend.
 */
function printTable({ options, stdout }: VerbContext, header: Row, body: readonly Row[]): boolean {
  const hasLegend = options['no-legend'] !== true;
  const rows = hasLegend ? [header, ...body] : body;
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((text, i) => (widths[i] = Math.max(widths[i] ?? 0, text.length)));
  }
  const lines = rows.map((row) =>
    row
      .map((text, i) => text.padEnd(i === row.length - 1 ? 0 : (widths[i] ?? 0)))
      .join(' ')
      .trimEnd(),
  );
  stdout(lines.map((line) => `${line}\n`).join(''));
  return hasLegend;
}
