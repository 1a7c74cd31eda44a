// Submits a command's units to the cluster if they are not there yet. All units are validated
// before the first is sent, so a bad file changes nothing.
import { dirname, join } from 'node:path';
import { decodeText, errorMessage, readLimited, systemErrorCode } from '@corral/kit';
import { unknownRequirements } from '../../model/requirements.js';
import type { TargetState } from '../../model/snapshot.js';
import { splitUnitName, validateUnitName, withUnitType } from '../../model/unit-name.js';
import { parseUnitText, unitFile } from '../../model/unit-text.js';
import type { UnitFile } from '../../model/unit-text.js';
import { validateUnit } from '../../model/validation.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { toUnitName } from './unit-args.js';

const unitBytesMax = 1024 * 1024;

/**
 * The target states in which each command's --replace may change a unit. `submit` replaces only
 * inactive units, because replacing any other unit would stop it unexpectedly.
 */
const replaceableStates: Readonly<Record<string, readonly TargetState[]>> = {
  submit: ['inactive'],
  load: ['inactive', 'loaded', 'launched'],
  start: ['inactive', 'loaded', 'launched'],
};

type SubmissionPlan = {
  readonly name: string;
  /** The unit as the cluster has it, if it exists. */
  readonly existing: UnitView | undefined;
  /** The contents to upload. Undefined keeps the current contents. */
  readonly file: UnitFile | undefined;
};

/**
 * Submits the units that the arguments name, and returns their names in order. If any unit is
 * invalid, prints the problems, submits nothing and returns undefined.
 */
export async function submitUnits(context: CommandContext): Promise<readonly string[] | undefined> {
  const { command, fleet, signal, stdout, stderr } = context;
  const plans = new Map<string, SubmissionPlan>();
  const problems: string[] = [];
  for (const arg of context.args) {
    const plan = await planUnit(context, arg);
    if (typeof plan === 'string') problems.push(plan);
    else plans.set(plan.name, plan);
  }
  if (problems.length > 0) {
    for (const problem of problems) stderr(`${problem}\n`);
    return undefined;
  }
  for (const { name, existing, file } of plans.values()) {
    if (file === undefined) continue;
    signal.throwIfAborted();
    for (const option of unknownRequirements(file.options)) {
      const warning = `unrecognized requirement in [X-Fleet] section: ${JSON.stringify(option)}`;
      stderr(`WARNING: Unit ${name}: ${warning}\n`);
    }
    const isReplacingLaunchedUnit = command === 'start' && existing?.targetState === 'launched';
    const targetState = isReplacingLaunchedUnit ? 'launched' : 'inactive';
    await fleet.createUnit({ name, options: file.options, targetState });
    stdout(`Unit ${name} ${isReplacingLaunchedUnit ? 'replaced' : 'inactive'}\n`);
  }
  return [...plans.keys()];
}

/** Decides what to upload for one argument. Returns an error message if the argument or its file is invalid. */
async function planUnit(context: CommandContext, arg: string): Promise<SubmissionPlan | string> {
  const name = toUnitName(arg);
  const nameProblem = validateUnitName(name);
  if (nameProblem !== undefined)
    return `${JSON.stringify(arg)} is not a valid unit name: ${nameProblem}`;
  const existing = await context.fleet.unit(name);
  if (existing !== undefined) return planExisting(context, arg, existing);
  const file = await findNewUnitFile(context, arg);
  if (typeof file === 'string') return file;
  const problem = validateUnit(name, file.options);
  return problem === undefined ? { name, existing, file } : `Unit ${name}: ${problem}`;
}

/**
 * Decides whether to replace a unit that the cluster already has. Without --replace it stays
 * unchanged, even if its local file differs or is unreadable.
 */
async function planExisting(
  { command, flags, signal, stdout, stderr }: CommandContext,
  arg: string,
  existing: UnitView,
): Promise<SubmissionPlan | string> {
  const { name } = existing;
  const keepPlan: SubmissionPlan = { name, existing, file: undefined };
  const local = await findFile(arg, signal);
  if (!flags.isOn('replace')) {
    if (typeof local === 'string') stderr(`WARNING: ${local}. Unit ${name} is left unchanged\n`);
    else if (isChanged(existing, local)) stderr(differenceWarning(existing, local));
    return keepPlan;
  }
  if (typeof local === 'string') return local;
  if (local === undefined) return `there is no file to replace Unit(${name}) with`;
  if (!isChanged(existing, local)) {
    stdout(`Found same Unit(${name}) in Registry, nothing to do\n`);
    return keepPlan;
  }
  const problem = validateUnit(name, local.file.options);
  if (problem !== undefined) return `Unit ${name}: ${problem}`;
  if (replaceableStates[command]?.includes(existing.targetState) === true) {
    return { name, existing, file: local.file };
  }
  const state = `in state '${existing.targetState}'`;
  stderr(`Warning: can not replace Unit(${name}) ${state}. Use fleetctl start --replace\n`);
  return keepPlan;
}

/**
 * Prefers the unit's local file, then its template in the cluster, and then a local template file
 * in the same directory.
 */
async function findNewUnitFile(
  { fleet, flags, signal, stderr }: CommandContext,
  arg: string,
): Promise<UnitFile | string> {
  const name = toUnitName(arg);
  const { instance = '', template = '' } = splitUnitName(name);
  const local = await findFile(arg, signal);
  const stored = instance === '' ? undefined : await fleet.unit(template);
  if (stored === undefined || (typeof local === 'object' && !local.isTemplate)) {
    if (typeof local === 'string') return local;
    return local?.file ?? notFoundMessage(name, instance === '' ? '' : template);
  }
  if (typeof local === 'string') {
    if (flags.isOn('replace')) return local;
    stderr(`WARNING: ${local}. Unit ${name} is created from Unit(${template}) in the registry\n`);
  } else if (isChanged(stored, local)) {
    if (flags.isOn('replace')) return local.file;
    stderr(differenceWarning(stored, local));
  }
  return stored.file;
}

function differenceWarning({ name }: UnitView, { path, isTemplate }: LocalFile): string {
  const fileKind = isTemplate ? 'template unit file' : 'unit file';
  const detail = `in registry differs from local ${fileKind} ${path}`;
  return `WARNING: Unit ${name} ${detail}. Add --replace to override.\n`;
}

function isChanged(stored: UnitView, local: LocalFile | undefined): local is LocalFile {
  return local !== undefined && local.file.hash !== stored.file.hash;
}

function notFoundMessage(name: string, template: string): string {
  if (template === '') return `unable to find Unit(${name}) in Registry or on filesystem`;
  const reason = `unable to find template Unit(${template}) in Registry or on filesystem`;
  return `failed getting Unit(${name}) from template: ${reason}`;
}

type LocalFile = {
  readonly path: string;
  readonly file: UnitFile;
  readonly isTemplate: boolean;
};

/**
 * Reads the file that `arg` names. If the unit is an instance and has no file of its own, reads its
 * template from the same directory. Returns undefined if neither exists, and an error message if
 * the file cannot be read.
 */
async function findFile(arg: string, signal: AbortSignal): Promise<LocalFile | string | undefined> {
  const path = withUnitType(arg);
  const { instance = '', template = '' } = splitUnitName(toUnitName(arg));
  const instanceFile = await readUnitFile(path, false, signal);
  if (instanceFile !== undefined || instance === '') return instanceFile;
  return readUnitFile(join(dirname(path), template), true, signal);
}

async function readUnitFile(
  path: string,
  isTemplate: boolean,
  signal: AbortSignal,
): Promise<LocalFile | string | undefined> {
  try {
    const text = decodeText(await readLimited(path, unitBytesMax, { signal }));
    return { path, file: unitFile(parseUnitText(text)), isTemplate };
  } catch (error) {
    signal.throwIfAborted();
    if (['ENOENT', 'ENOTDIR'].includes(systemErrorCode(error) ?? '')) return undefined;
    return `${path}: ${errorMessage(error)}`;
  }
}
