// The verbs of systemctl(1) that report the state of units.
import { timestampProperties } from '../../manager/systemctl-output.js';
import type { UnitStatus } from '../../manager/unit-manager.js';
import { formatEntry } from '../journal-entries.js';
import { readLastEntries } from '../journal-reader.js';
import { expandNames } from '../program.js';
import { splitListOption, requireArgs } from './options.js';
import type { VerbContext, Verb } from './options.js';
import { formatTimeAgo, formatTimeLeft, formatTimestamp } from './times.js';

export const stateVerbs: Readonly<Record<string, Verb>> = {
  status,
  show,
  'is-active': (context) => checkActiveState(context, ['active', 'reloading'], 3),
  'is-failed': (context) => checkActiveState(context, ['failed'], 1),
};

function statusSymbol({ activeState, loadState }: UnitStatus): string {
  if (activeState === 'failed') return '×';
  if (activeState === 'reloading' || activeState === 'activating') return '●';
  return activeState === 'inactive' && loadState === 'loaded' ? '○' : '●';
}

/** Prints each unit's active state. Exits with 0 if any unit is in one of `states`. */
async function checkActiveState(
  context: VerbContext,
  states: readonly string[],
  failureCode: number,
): Promise<number> {
  const units = await resolveUnits(context, requireArgs(context));
  if (context.options.quiet !== true) {
    context.stdout(units.map(({ activeState }) => `${activeState}\n`).join(''));
  }
  return units.some(({ activeState }) => states.includes(activeState)) ? 0 : failureCode;
}

async function resolveUnits(
  { control }: VerbContext,
  args: readonly string[],
): Promise<readonly UnitStatus[]> {
  const knownNames = (await control.units.states()).map(({ name }) => name);
  return control.units.states(expandNames(args, knownNames));
}

async function status(context: VerbContext): Promise<number> {
  const { args, options, stdout, stderr } = context;
  const units = await resolveUnits(context, args.length > 0 ? args : ['*']);
  const count = Number(options.lines ?? 10);
  let code = 0;
  let isFirst = true;
  for (const unit of units) {
    if (unit.loadState === 'not-found' && unit.activeState === 'inactive') {
      stderr(`Unit ${unit.name} could not be found.\n`);
      code = 4;
      continue;
    }
    const text =
      (await formatStatus(unit, context)) + (await formatRecentLog(unit.name, count, context));
    stdout(isFirst ? text : `\n${text}`);
    isFirst = false;
    if (code === 0 && !['active', 'reloading'].includes(unit.activeState)) code = 3;
  }
  return code;
}

async function formatStatus(unit: UnitStatus, { control, clock }: VerbContext): Promise<string> {
  const { name, description, loadState, activeState, subState, result, since, reason } = unit;
  const { trigger } = unit;
  const line = (title: string, text: string): string => `${title.padStart(11)}: ${text}\n`;
  const [main, ...dropIns] = await control.files.textsOf(name);
  const fileState = (await control.files.stateOf(name)) ?? 'static';
  const preset = /^(enabled|disabled)/.test(fileState) ? '; preset: enabled' : '';
  const isLoaded = loadState === 'loaded';
  const loaded = isLoaded
    ? `loaded${main === undefined ? '' : ` (${main.path}; ${fileState}${preset})`}`
    : `${loadState} (Reason: ${reason ?? `Unit ${name} is ${loadState}.`})`;
  const detail = activeState === 'failed' ? `Result: ${result}` : subState;
  const now = clock.wallTime();
  const sinceText =
    since === undefined ? '' : ` since ${formatTimestamp(since)}; ${formatTimeAgo(now - since)}`;
  const triggeredBy = (await control.units.states())
    .filter((other) => other.trigger?.unit === name)
    .map((other) => other.name);
  const title = description === name ? name : `${name} - ${description}`;
  return [
    `${statusSymbol(unit)} ${title}\n`,
    line('Loaded', loaded),
    dropIns.length === 0 ? '' : line('Drop-In', formatFileTree(dropIns.map(({ path }) => path))),
    line('Active', `${activeState} (${detail})${sinceText}`),
    trigger?.next === undefined
      ? ''
      : line('Trigger', `${formatTimestamp(trigger.next)}; ${formatTimeLeft(trigger.next - now)}`),
    trigger === undefined ? '' : line('Triggers', `● ${trigger.unit}`),
    triggeredBy.length === 0
      ? ''
      : line('TriggeredBy', triggeredBy.map((triggerName) => `● ${triggerName}`).join(' ')),
    unit.mainPid === undefined ? '' : line('Main PID', String(unit.mainPid)),
    isLoaded && reason !== undefined ? line('Status', `"${reason}"`) : '',
  ].join('');
}

/** Groups the paths by directory, and prints each directory followed by its file names. */
function formatFileTree(paths: readonly string[]): string {
  const namesByDir = new Map<string, string[]>();
  for (const path of paths) {
    const end = path.lastIndexOf('/');
    const names = namesByDir.get(path.slice(0, end)) ?? [];
    namesByDir.set(path.slice(0, end), [...names, path.slice(end + 1)]);
  }
  const indent = `\n${' '.repeat(13)}`;
  return [...namesByDir].map(([dir, names]) => `${dir}${indent}└─${names.join(', ')}`).join(indent);
}

async function formatRecentLog(
  unit: string,
  count: number,
  { control, clock, hostname }: VerbContext,
): Promise<string> {
  const { entries } = await readLastEntries(control.logs, unit, {
    count,
    now: clock.wallTime(),
    isFinalRead: true,
  });
  const lines = entries.map((entry) => `${formatEntry(entry, 'short', hostname)}\n`);
  return lines.length === 0 ? '' : `\n${lines.join('')}`;
}

async function show(context: VerbContext): Promise<number> {
  const { control, args, options, stdout } = context;
  const requested = splitListOption(options.property);
  const units = await resolveUnits(context, args);
  const blocks: string[] = [];
  for (const unit of units) {
    const fileState = (await control.files.stateOf(unit.name)) ?? '';
    const lines = Object.entries(toProperties(unit, fileState, options.timestamp === 'unix'))
      .filter(([name]) => requested?.includes(name) ?? true)
      .map(([name, value]) => (options.value === true ? `${value}\n` : `${name}=${value}\n`));
    blocks.push(lines.join(''));
  }
  stdout(blocks.join('\n'));
  return 0;
}

/** Returns the properties that `systemctl show` prints. The supervisor tracks only a subset of systemd's. */
function toProperties(
  unit: UnitStatus,
  fileState: string,
  isUnixTime: boolean,
): Readonly<Record<string, string>> {
  const { since, activeState } = unit;
  const { unit: triggers = '', next, last } = unit.trigger ?? {};
  const formatTime = (time: number | undefined): string =>
    time === undefined ? '' : isUnixTime ? `@${Math.floor(time / 1000)}` : formatTimestamp(time);
  const times = [...new Set(Object.values(timestampProperties))].map((name) => {
    if (since === undefined || name !== timestampProperties[activeState]) return [name, ''];
    return [name, formatTime(since)];
  });
  return {
    ...(unit.name.endsWith('.timer')
      ? { NextElapseUSecRealtime: formatTime(next), LastTriggerUSec: formatTime(last) }
      : {}),
    ...(triggers === '' ? {} : { Triggers: triggers }),
    MainPID: String(unit.mainPid ?? 0),
    Result: unit.result,
    Id: unit.name,
    Names: unit.name,
    Description: unit.description,
    LoadState: unit.loadState,
    ActiveState: activeState,
    SubState: unit.subState,
    FragmentPath: unit.fragmentPath ?? '',
    UnitFileState: fileState,
    ...(Object.fromEntries(times) as Readonly<Record<string, string>>),
  };
}
