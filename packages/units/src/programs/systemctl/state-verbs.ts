// The verbs of systemctl(1) that report the state of units.
import { beginnings } from '../../manager/shown-units.js';
import type { UnitStatus } from '../../manager/unit-manager.js';
import { formatEntry } from '../journal-entries.js';
import { lastEntries } from '../journal-reader.js';
import { expandNames } from '../program.js';
import { listed, requireWords } from './options.js';
import type { Asked, Verb } from './options.js';
import { ago, left, timeStamp } from './times.js';

export const stateVerbs: Readonly<Record<string, Verb>> = {
  status,
  show,
  'is-active': (asked) => tell(asked, ['active', 'reloading'], 3),
  'is-failed': (asked) => tell(asked, ['failed'], 1),
};

/** The symbol that systemctl prints before a unit's name. */
function markOf({ activeState, loadState }: UnitStatus): string {
  if (activeState === 'failed') return '×';
  if (activeState === 'reloading' || activeState === 'activating') return '●';
  return activeState === 'inactive' && loadState === 'loaded' ? '○' : '●';
}

/** Prints each unit's active state. Exits with 0 if any unit is in one of `states`. */
async function tell(asked: Asked, states: readonly string[], other: number): Promise<number> {
  const units = await namedUnits(asked, requireWords(asked));
  if (asked.options.quiet !== true) {
    asked.stdout(units.map(({ activeState }) => `${activeState}\n`).join(''));
  }
  return units.some(({ activeState }) => states.includes(activeState)) ? 0 : other;
}

async function namedUnits(
  { control }: Asked,
  words: readonly string[],
): Promise<readonly UnitStatus[]> {
  const known = (await control.units.states()).map(({ name }) => name);
  return control.units.states(expandNames(words, known));
}

async function status(asked: Asked): Promise<number> {
  const { words, options, stdout, stderr } = asked;
  const units = await namedUnits(asked, words.length > 0 ? words : ['*']);
  const count = Number(options.lines ?? 10);
  let code = 0;
  let isFirst = true;
  for (const unit of units) {
    if (unit.loadState === 'not-found' && unit.activeState === 'inactive') {
      stderr(`Unit ${unit.name} could not be found.\n`);
      code = 4;
      continue;
    }
    const text = (await describe(unit, asked)) + (await logOf(unit.name, count, asked));
    stdout(isFirst ? text : `\n${text}`);
    isFirst = false;
    if (code === 0 && !['active', 'reloading'].includes(unit.activeState)) code = 3;
  }
  return code;
}

async function describe(unit: UnitStatus, { control, clock }: Asked): Promise<string> {
  const { name, description, loadState, activeState, subState, result, since, reason } = unit;
  const { trigger } = unit;
  const line = (title: string, text: string): string => `${title.padStart(11)}: ${text}\n`;
  const [main, ...dropIns] = await control.files.textsOf(name);
  const enabled = (await control.files.stateOf(name)) ?? 'static';
  const preset = /^(enabled|disabled)/.test(enabled) ? '; preset: enabled' : '';
  const isLoaded = loadState === 'loaded';
  const loaded = isLoaded
    ? `loaded${main === undefined ? '' : ` (${main.path}; ${enabled}${preset})`}`
    : `${loadState} (Reason: ${reason ?? `Unit ${name} is ${loadState}.`})`;
  const how = activeState === 'failed' ? `Result: ${result}` : subState;
  const now = clock.wallTime();
  const begun = since === undefined ? '' : ` since ${timeStamp(since)}; ${ago(now - since)}`;
  const by = (await control.units.states())
    .filter((other) => other.trigger?.unit === name)
    .map((other) => other.name);
  const title = description === name ? name : `${name} - ${description}`;
  return [
    `${markOf(unit)} ${title}\n`,
    line('Loaded', loaded),
    dropIns.length === 0 ? '' : line('Drop-In', drawFiles(dropIns.map(({ path }) => path))),
    line('Active', `${activeState} (${how})${begun}`),
    trigger?.next === undefined
      ? ''
      : line('Trigger', `${timeStamp(trigger.next)}; ${left(trigger.next - now)}`),
    trigger === undefined ? '' : line('Triggers', `● ${trigger.unit}`),
    by.length === 0 ? '' : line('TriggeredBy', by.map((one) => `● ${one}`).join(' ')),
    unit.mainPid === undefined ? '' : line('Main PID', String(unit.mainPid)),
    isLoaded && reason !== undefined ? line('Status', `"${reason}"`) : '',
  ].join('');
}

/** Groups the paths by directory, and prints each directory followed by its file names. */
function drawFiles(paths: readonly string[]): string {
  const folders = new Map<string, string[]>();
  for (const path of paths) {
    const end = path.lastIndexOf('/');
    const names = folders.get(path.slice(0, end)) ?? [];
    folders.set(path.slice(0, end), [...names, path.slice(end + 1)]);
  }
  const indent = `\n${' '.repeat(13)}`;
  return [...folders]
    .map(([folder, names]) => `${folder}${indent}└─${names.join(', ')}`)
    .join(indent);
}

async function logOf(
  unit: string,
  count: number,
  { control, clock, hostname }: Asked,
): Promise<string> {
  const { entries } = await lastEntries(control.logs, unit, {
    count,
    now: clock.wallTime(),
    isLast: true,
  });
  const lines = entries.map((entry) => `${formatEntry(entry, 'short', hostname)}\n`);
  return lines.length === 0 ? '' : `\n${lines.join('')}`;
}

async function show(asked: Asked): Promise<number> {
  const { control, words, options, stdout } = asked;
  const wanted = listed(options.property);
  const units = await namedUnits(asked, words);
  const blocks: string[] = [];
  for (const unit of units) {
    const fileState = (await control.files.stateOf(unit.name)) ?? '';
    const lines = Object.entries(propertiesOf(unit, fileState, options.timestamp === 'unix'))
      .filter(([name]) => wanted?.includes(name) ?? true)
      .map(([name, value]) => (options.value === true ? `${value}\n` : `${name}=${value}\n`));
    blocks.push(lines.join(''));
  }
  stdout(blocks.join('\n'));
  return 0;
}

/** The subset of systemd's unit properties that the supervisor knows. */
function propertiesOf(
  unit: UnitStatus,
  fileState: string,
  isUnix: boolean,
): Readonly<Record<string, string>> {
  const { since, activeState } = unit;
  const { unit: triggers = '', next, last } = unit.trigger ?? {};
  const stamp = (time: number | undefined): string =>
    time === undefined ? '' : isUnix ? `@${Math.floor(time / 1000)}` : timeStamp(time);
  const times = [...new Set(Object.values(beginnings))].map((name) => {
    if (since === undefined || name !== beginnings[activeState]) return [name, ''];
    return [name, stamp(since)];
  });
  return {
    ...(unit.name.endsWith('.timer')
      ? { NextElapseUSecRealtime: stamp(next), LastTriggerUSec: stamp(last) }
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
