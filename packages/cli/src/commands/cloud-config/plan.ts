// Implements `corral cloud-config plan`, which lists the steps that a node performs for a file, and
// the parts that a process node skips.
import {
  checkUserData,
  explainPlanWithContent,
  redactSecrets,
  planCloudConfig,
  substituteAddresses,
} from '@corral/cloudinit';
import type { ExplainedStep } from '@corral/cloudinit';
import { forecastRole, forecastUnits } from '@corral/cluster/forecast';
import type { DryRunUnit, Role, RoleForecast, RuntimeKind } from '@corral/cluster/forecast';
import { escapeControls } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { show, tell, colours } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { size, wrap } from '../../render/table.js';
import { outputForm } from '../../options/forms.js';
import type { CommonOptions } from '../../options/forms.js';
import { chosenAddress, configOf, readUserFile } from './user-file.js';
import type { AddressFlags, UserFile, ChosenAddress } from './user-file.js';

type FilePlan = {
  readonly schema: 1;
  readonly file: string;
  readonly runtime: RuntimeKind;
  readonly address: string;
  readonly steps: readonly (ExplainedStep & {
    /** The content of a written file, as text or in base64. Present only with `--show-content`. */
    readonly content?: string;
    readonly base64?: string;
  })[];
  /** The units that a process node cannot start, or whose settings it partly ignores. */
  readonly units: readonly DryRunUnit[];
  readonly cluster?: {
    readonly role: Role;
    readonly warnings: readonly string[];
    readonly settings: readonly string[];
    /** The reason why `corral up` would reject the file. `remedies` says how to fix it. */
    readonly refusal?: string;
    readonly remedies?: readonly string[];
  };
};

export type PlanFlags = CommonOptions &
  AddressFlags & {
    readonly role?: string;
    readonly runtime?: string;
    readonly showContent?: boolean;
  };

export async function runPlan(name: string, flags: PlanFlags, context: Context): Promise<void> {
  const form = outputForm(flags);
  const runtime = oneOf('--runtime', flags.runtime ?? usualRuntime(context), ['process', 'docker']);
  const role = flags.role && oneOf('--role', flags.role, ['central', 'worker']);
  const chosen = chosenAddress(flags);
  const file = await readUserFile(name, context);
  const config = configOf(file, chosen.addresses);
  if (flags.quiet !== true) tellErrors(file, context);
  const steps = planCloudConfig(config, chosen.addresses, { onFailure: () => undefined });
  const written = explainPlanWithContent(config, chosen.addresses);
  const filled = { file: file.file, text: substituteAddresses(file.text, chosen.addresses) };
  const inOwnPlaces = placeTranslator(filled, written);
  const own = (text: string): string => redactSecrets(inOwnPlaces(text));
  const units = runtime === 'process' ? await forecastUnits(steps, config.hostname) : [];
  const plan: FilePlan = {
    schema: 1,
    file: file.file,
    runtime,
    address: chosen.address,
    steps: written.map(({ step, bytes }) => ({
      ...step,
      ...(bytes !== undefined && flags.showContent === true ? contentOf(bytes) : {}),
    })),
    units: units
      .filter(({ state, warnings }) => state !== 'starts' || warnings.length > 0)
      .map(({ reason, warnings, ...unit }) => ({
        ...unit,
        ...(reason === undefined ? {} : { reason: own(reason) }),
        warnings: warnings.map(own),
      })),
    ...(role ? { cluster: { role, ...clusterPart(forecastRole(file, role, runtime)) } } : {}),
  };
  if (form !== 'table') await printObject(context, form, plan);
  else show(context, renderPlan(plan, chosen, context));
}

function clusterPart(forecast: RoleForecast): Omit<NonNullable<FilePlan['cluster']>, 'role'> {
  const { refusal, ...rest } = forecast;
  if (refusal === undefined) return rest;
  return { ...rest, refusal: refusal.message, remedies: refusal.remedies };
}

function contentOf(bytes: Buffer): { readonly content: string } | { readonly base64: string } {
  const text = bytes.toString();
  return Buffer.from(text).equals(bytes) ? { content: text } : { base64: bytes.toString('base64') };
}

/** Prints the file's errors, because the plan silently omits invalid settings. */
function tellErrors({ file, text }: UserFile, context: Context): void {
  for (const { severity, line, column, message } of checkUserData(text).findings) {
    if (severity !== 'error') continue;
    tell(context, `${file}:${line}:${column}  error: ${escapeControls(message)}\n`);
  }
}

/**
 * Returns `CORRAL_RUNTIME`, but treats "auto" as "process", because probing for a Docker daemon is
 * not worth the time here.
 */
function usualRuntime({ environment }: Context): string {
  const asked = environment['CORRAL_RUNTIME'] ?? '';
  return ['', 'auto'].includes(asked) ? 'process' : asked;
}

function oneOf<T extends string>(option: string, value: string, known: readonly T[]): T {
  const found = known.find((one) => one === value);
  if (found !== undefined) return found;
  throw new UsageError(`${option} ${value}: must be ${known.join(' or ')}`);
}

type PlannedStep = FilePlan['steps'][number];

/** Longer lines are hard to read, even on a wide terminal. */
const widthMax = 110;
const margin = ' '.repeat(6);

/**
 * Renders one row per step, with the line of the file that causes it. Anything that does not work
 * on a process node is noted below its step.
 */
function renderPlan(plan: FilePlan, chosen: ChosenAddress, context: Context): string {
  const c = colours(context, 'stdout');
  const width = Math.min(widthMax, context.terminal.width);
  const notes = notesOf(plan);
  const below = (text: string): string =>
    c.yellow(wrap(escapeControls(text), width, `${margin}  `));
  const rows = plan.steps.flatMap((step, index) => [
    rowOf(step, width),
    ...detailsOf(step).map((line) => c.dim(`${margin}  ${escapeControls(line)}`)),
    ...(notes.get(index) ?? []).map(below),
  ]);
  const others = othersOf(plan).map((text) => wrap(escapeControls(text), width, '  '));
  const kind = plan.runtime === 'docker' ? 'container' : 'process';
  const address = chosen.isExample
    ? `, assuming the address ${chosen.address} (set it with --address)`
    : '';
  const head = `What a ${kind} node does with ${plan.file}${address}`;
  return [
    wrap(head, width),
    '',
    ...(rows.length === 0
      ? ['  nothing: the file has no settings']
      : [c.bold('LINE  ACTION'), ...rows]),
    ...(others.length === 0 ? [] : ['', 'Units started as dependencies', ...others]),
    ...clusterLines(plan, width),
    '',
  ].join('\n');
}

function rowOf(step: PlannedStep, width: number): string {
  const { kind, line, words, file } = step;
  const isPlain = kind === 'file' && file !== undefined;
  const facts = isPlain ? ` (${file.mode}, ${file.owner}, ${size(file.size)})` : '';
  const said = kind === 'problem' ? `not applied: ${words}` : words;
  const text = wrap(escapeControls(`${said}${facts}`), width, margin);
  return `${String(line ?? '').padStart(4)}${text.slice(4)}`;
}

function detailsOf({ settings = [], content, base64 }: PlannedStep): readonly string[] {
  if (content !== undefined)
    return content
      .replace(/\n$/, '')
      .split('\n')
      .map((one) => `| ${one}`);
  if (base64 !== undefined) return ['| (binary content)'];
  const longest = Math.max(0, ...settings.map(({ name }) => name.length));
  return settings.map(({ name, value }) => `${name.padEnd(longest)}  ${value}`);
}

/** Returns the notes about each unit, keyed by the index of the last step that concerns the unit. */
function notesOf({ steps, units }: FilePlan): ReadonlyMap<number, readonly string[]> {
  const last = lastStepOfUnits(steps);
  return new Map(units.map((unit) => [last.get(unit.name) ?? -1, noteWords(unit)]));
}

/**
 * Returns the notes about units that no step mentions. Skips a unit that another unit's note
 * already names as a dependency.
 */
function othersOf({ steps, units }: FilePlan): readonly string[] {
  const last = lastStepOfUnits(steps);
  const needed = new Set(
    units.flatMap(({ reason = '' }) =>
      [...reason.matchAll(/needs ([^\s,]+)/g)].map(([, name]) => name),
    ),
  );
  return units
    .filter(({ name }) => !last.has(name) && !needed.has(name))
    .flatMap((unit) => noteWords(unit).map((words) => `${unit.name} ${words}`));
}

function lastStepOfUnits(steps: readonly ExplainedStep[]): ReadonlyMap<string, number> {
  const others = ['user', 'ssh-keys', 'file', 'hostname'];
  return new Map(
    steps.flatMap(({ kind, subject }, index) =>
      others.includes(kind) ? [] : [[subject, index] as const],
    ),
  );
}

function noteWords({ state, reason = '', warnings }: DryRunUnit): readonly string[] {
  const refusal = { starts: [], skipped: [`is skipped: ${reason}`], failed: [`fails: ${reason}`] };
  return [...refusal[state], ...warnings.map((one) => `warning: ${one}`)];
}

function clusterLines({ cluster }: FilePlan, width: number): readonly string[] {
  if (cluster === undefined) return [];
  const { role, refusal, remedies = [], warnings, settings } = cluster;
  const chosen =
    settings.length === 0 ? [] : [`etcd2 options set by the cluster: ${settings.join(', ')}`];
  const refused = [
    `corral up rejects the file: ${refusal ?? ''}`,
    ...remedies.map((one) => `fix  ${one}`),
  ];
  const told = refusal === undefined ? [...warnings, ...chosen] : refused;
  const lines = told.length === 0 ? ['the cluster uses the file unchanged'] : told;
  return ['', `As a ${role} node`, ...lines.map((one) => wrap(escapeControls(one), width, '  '))];
}

type Written = ReturnType<typeof explainPlanWithContent>;

const place = /(\/(?:etc|run)\/systemd\/[^\s:]+):(\d+)/g;

/**
 * Returns a function that replaces "/etc/systemd/system/UNIT:LINE" with "FILE:LINE" if the
 * cloud-config contains that line verbatim, because that is where the author has to fix it.
 */
function placeTranslator(
  { file, text: source }: UserFile,
  written: Written,
): (text: string) => string {
  const numbers = new Map<string, number[]>();
  for (const [index, line] of source.split('\n').entries()) {
    const known = numbers.get(line.trim()) ?? [];
    if (known.push(index + 1) === 1) numbers.set(line.trim(), known);
  }
  const byPath = new Map(written.map((one) => [one.step.file?.path, one]));
  const contents = new Map<string, readonly string[]>();
  const translate = (whole: string, path: string, line: string): string => {
    const from = byPath.get(path);
    const lines = contents.get(path) ?? from?.bytes?.toString().split('\n') ?? [];
    contents.set(path, lines);
    const wanted = lines[Number(line) - 1]?.trim() ?? '';
    const first = from?.step.line ?? null;
    if (wanted === '' || first === null) return whole;
    const at = numbers.get(wanted)?.find((number) => number >= first);
    return at === undefined ? whole : `${file}:${at}`;
  };
  return (text) => text.replace(place, translate);
}
