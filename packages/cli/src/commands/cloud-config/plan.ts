// Implements `corral cloud-config plan`, which lists the steps with which a node applies a cloud-config. It
// also lists the parts that a node skips if it runs as a process instead of a container.
import {
  addPlanSecrets,
  checkUserData,
  explainPlanWithContent,
  planCloudConfig,
  substituteAddresses,
} from '@corral/cloudinit';
import type { ExplainedStep } from '@corral/cloudinit';
import { dryRunRole, dryRunUnits, isCloudConfigTarget, targetRole } from '@corral/cluster/dry-run';
import type {
  CloudConfigTarget,
  DryRunUnit,
  Role,
  RoleDryRun,
  RuntimeKind,
} from '@corral/cluster/dry-run';
import { Redactor, escapeControls } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printOut, printErr, createColors } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { formatBytes, wrap } from '../../render/table.js';
import { parseFileArgument, readCloudConfigs } from '../../options/cloud-configs.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions } from '../../options/output-format.js';
import { readNodeAddress, parseCloudConfig, readUserFile } from './user-file.js';
import type { AddressFlags, UserFile, NodeAddress } from './user-file.js';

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
    /** Present if the file is for a single node, such as `w2`. */
    readonly node?: string;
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
    readonly cloudConfig?: readonly string[];
    readonly runtime?: string;
    readonly showContent?: boolean;
  };

export async function runPlan(argument: string, flags: PlanFlags, context: Context): Promise<void> {
  const format = readOutputFormat(flags);
  const runtime = readChoice('--runtime', flags.runtime ?? defaultRuntime(context), [
    'process',
    'docker',
  ]);
  const { file: name, target: prefix } = parseFileArgument(argument, context.folder);
  const target = readTarget(prefix, flags);
  const otherFiles = readCloudConfigs(flags.cloudConfig ?? [], (text) =>
    printErr(context, `  warning  ${text}\n`),
  );
  const nodeAddress = readNodeAddress(flags);
  const file = await readUserFile(name, context);
  const config = parseCloudConfig(file, nodeAddress.addresses);
  const steps = planCloudConfig(config, nodeAddress.addresses, { onFailure: () => undefined });
  const redactor = addPlanSecrets(new Redactor(), steps).addConfig(file.text);
  if (flags.quiet !== true) printErrors(file, redactor, context);
  const explainedSteps = explainPlanWithContent(config, nodeAddress.addresses);
  const substitutedFile = {
    file: file.file,
    text: substituteAddresses(file.text, nodeAddress.addresses),
  };
  const translateLocations = createLocationTranslator(substitutedFile, explainedSteps);
  const units = runtime === 'process' ? await dryRunUnits(steps, config.hostname) : [];
  const plan: FilePlan = {
    schema: 1,
    file: file.file,
    runtime,
    address: nodeAddress.address,
    steps: explainedSteps.map(({ step, bytes }) => ({
      ...step,
      ...(bytes !== undefined && flags.showContent === true ? encodeContent(bytes) : {}),
    })),
    units: units
      .filter(({ state, warnings }) => state !== 'starts' || warnings.length > 0)
      .map(({ reason, warnings, ...unit }) => ({
        ...unit,
        ...(reason === undefined ? {} : { reason: translateLocations(reason) }),
        warnings: warnings.map(translateLocations),
      })),
    ...(target && {
      cluster: toClusterSection(target, dryRunRole(file, target, runtime, otherFiles)),
    }),
  };
  const shownPlan = flags.showContent === true ? plan : redactor.redactStrings(plan);
  if (format !== 'table') await printObject(context, format, shownPlan);
  else printOut(context, renderPlan(shownPlan, nodeAddress, context));
}

function readTarget(
  prefix: CloudConfigTarget | undefined,
  { role, cloudConfig }: PlanFlags,
): CloudConfigTarget | undefined {
  if (!role) {
    if (prefix !== undefined || cloudConfig === undefined) return prefix;
    throw new UsageError('--cloud-config requires --role');
  }
  if (!isCloudConfigTarget(role))
    throw new UsageError(`--role ${role}: must be central or worker, or a node such as n1 or w2`);
  if (prefix === undefined || prefix === role) return role;
  throw new UsageError(`--role ${role}: the file is already given for ${prefix}`);
}

function toClusterSection(
  target: CloudConfigTarget,
  dryRun: RoleDryRun,
): NonNullable<FilePlan['cluster']> {
  const { refusal: rejection, ...rest } = dryRun;
  const role = targetRole(target);
  const section = { role, ...(target !== role && { node: target }), ...rest };
  if (rejection === undefined) return section;
  return { ...section, refusal: rejection.message, remedies: rejection.remedies };
}

function encodeContent(bytes: Buffer): { readonly content: string } | { readonly base64: string } {
  const text = bytes.toString();
  return Buffer.from(text).equals(bytes) ? { content: text } : { base64: bytes.toString('base64') };
}

/** Prints the file's errors, because the plan silently omits invalid settings. */
function printErrors({ file, text }: UserFile, redactor: Redactor, context: Context): void {
  for (const { severity, line, column, message } of checkUserData(text).findings) {
    if (severity !== 'error') continue;
    printErr(
      context,
      `${file}:${line}:${column}  error: ${escapeControls(redactor.redact(message))}\n`,
    );
  }
}

/**
 * Returns the runtime to plan for if `--runtime` is not given. Treats `CORRAL_RUNTIME=auto` as `process` on
 * Linux, because probing for a Docker daemon is too slow here.
 */
function defaultRuntime({ environment }: Context): string {
  const configured = environment['CORRAL_RUNTIME'] ?? '';
  if (!['', 'auto'].includes(configured)) return configured;
  return process.platform === 'linux' ? 'process' : 'docker';
}

function readChoice<T extends string>(option: string, value: string, choices: readonly T[]): T {
  const choice = choices.find((candidate) => candidate === value);
  if (choice !== undefined) return choice;
  throw new UsageError(`${option} ${value}: must be ${choices.join(' or ')}`);
}

type PlannedStep = FilePlan['steps'][number];

/** The maximum width of the output, in columns. Longer lines are hard to read, even on a wide terminal. */
const widthMax = 110;
const margin = ' '.repeat(6);

/**
 * Renders the plan as text, with one entry for each step. Anything that does not work on a process node is
 * noted below its step.
 */
function renderPlan(plan: FilePlan, nodeAddress: NodeAddress, context: Context): string {
  const c = createColors(context, 'stdout');
  const width = Math.min(widthMax, context.terminal.width);
  const notes = notesByStepIndex(plan);
  const formatNote = (text: string): string =>
    c.yellow(wrap(escapeControls(text), width, `${margin}  `));
  const rows = plan.steps.flatMap((step, index) => [
    formatStep(step, width),
    ...formatStepDetails(step).map((line) => c.dim(`${margin}  ${escapeControls(line)}`)),
    ...(notes.get(index) ?? []).map(formatNote),
  ]);
  const dependencyLines = dependencyNotes(plan).map((text) =>
    wrap(escapeControls(text), width, '  '),
  );
  const kind = plan.runtime === 'docker' ? 'container' : 'process';
  const address = nodeAddress.isExample
    ? `, assuming the address ${nodeAddress.address} (set it with --address)`
    : '';
  const header = `What a ${kind} node does with ${plan.file}${address}`;
  return [
    wrap(header, width),
    '',
    ...(rows.length === 0
      ? ['  nothing: the file has no settings']
      : [c.bold('LINE  ACTION'), ...rows]),
    ...(dependencyLines.length === 0
      ? []
      : ['', 'Units started as dependencies', ...dependencyLines]),
    ...formatClusterSection(plan, width),
    '',
  ].join('\n');
}

function formatStep(step: PlannedStep, width: number): string {
  const { kind, line, words: description, file } = step;
  const isFileStep = kind === 'file' && file !== undefined;
  const fileAttributes = isFileStep
    ? ` (${file.mode}, ${file.owner}, ${formatBytes(file.size)})`
    : '';
  const action = kind === 'problem' ? `not applied: ${description}` : description;
  const text = wrap(escapeControls(`${action}${fileAttributes}`), width, margin);
  return `${String(line ?? '').padStart(4)}${text.slice(4)}`;
}

function formatStepDetails({ settings = [], content, base64 }: PlannedStep): readonly string[] {
  if (content !== undefined)
    return content
      .replace(/\n$/, '')
      .split('\n')
      .map((line) => `| ${line}`);
  if (base64 !== undefined) return ['| (binary content)'];
  const nameWidth = Math.max(0, ...settings.map(({ name }) => name.length));
  return settings.map(({ name, value }) => `${name.padEnd(nameWidth)}  ${value}`);
}

/**
 * Maps the index of a step to the notes that are printed below it. The notes about a unit go below the last
 * step that concerns the unit.
 */
function notesByStepIndex({ steps, units }: FilePlan): ReadonlyMap<number, readonly string[]> {
  const lastStepIndexes = lastStepIndexByUnit(steps);
  return new Map(
    units.map((unit) => [lastStepIndexes.get(unit.name) ?? -1, describeUnitProblems(unit)]),
  );
}

/**
 * Returns the notes about units that start only as dependencies, and so have no step. Skips a unit
 * if another note already says "needs UNIT".
 */
function dependencyNotes({ steps, units }: FilePlan): readonly string[] {
  const lastStepIndexes = lastStepIndexByUnit(steps);
  const needed = new Set(
    units.flatMap(({ reason = '' }) =>
      [...reason.matchAll(/needs ([^\s,]+)/g)].map(([, name]) => name),
    ),
  );
  return units
    .filter(({ name }) => !lastStepIndexes.has(name) && !needed.has(name))
    .flatMap((unit) => describeUnitProblems(unit).map((note) => `${unit.name} ${note}`));
}

function lastStepIndexByUnit(steps: readonly ExplainedStep[]): ReadonlyMap<string, number> {
  const nonUnitKinds = ['user', 'ssh-keys', 'file', 'hostname'];
  return new Map(
    steps.flatMap(({ kind, subject }, index) =>
      nonUnitKinds.includes(kind) ? [] : [[subject, index] as const],
    ),
  );
}

function describeUnitProblems({ state, reason = '', warnings }: DryRunUnit): readonly string[] {
  const stateNotes = {
    starts: [],
    skipped: [`is skipped: ${reason}`],
    failed: [`fails: ${reason}`],
  };
  return [...stateNotes[state], ...warnings.map((warning) => `warning: ${warning}`)];
}

function formatClusterSection({ cluster }: FilePlan, width: number): readonly string[] {
  if (cluster === undefined) return [];
  const { role, node, refusal: rejection, remedies = [], warnings, settings } = cluster;
  const settingLines =
    settings.length === 0 ? [] : [`etcd2 options set by the cluster: ${settings.join(', ')}`];
  const rejectionLines = [
    `corral up rejects the file: ${rejection ?? ''}`,
    ...remedies.map((remedy) => `fix  ${remedy}`),
  ];
  const messages = rejection === undefined ? [...warnings, ...settingLines] : rejectionLines;
  const lines = messages.length === 0 ? ['the cluster uses the file unchanged'] : messages;
  return [
    '',
    node === undefined ? `As a ${role} node` : `As the ${role} node ${node}`,
    ...lines.map((line) => wrap(escapeControls(line), width, '  ')),
  ];
}

type ExplainedSteps = ReturnType<typeof explainPlanWithContent>;

const unitLocationPattern = /(\/(?:etc|run)\/systemd\/[^\s:]+):(\d+)/g;

/**
 * Returns a function that replaces "/etc/systemd/system/UNIT:LINE" with "FILE:LINE" if the
 * cloud-config contains that line verbatim, because that is where the author has to fix it.
 */
function createLocationTranslator(
  { file, text: source }: UserFile,
  explainedSteps: ExplainedSteps,
): (text: string) => string {
  const lineNumbersByText = new Map<string, number[]>();
  for (const [index, line] of source.split('\n').entries()) {
    const lineNumbers = lineNumbersByText.get(line.trim()) ?? [];
    if (lineNumbers.push(index + 1) === 1) lineNumbersByText.set(line.trim(), lineNumbers);
  }
  const byPath = new Map(explainedSteps.map((entry) => [entry.step.file?.path, entry]));
  const contents = new Map<string, readonly string[]>();
  const translate = (match: string, path: string, line: string): string => {
    const entry = byPath.get(path);
    const lines = contents.get(path) ?? entry?.bytes?.toString().split('\n') ?? [];
    contents.set(path, lines);
    const lineText = lines[Number(line) - 1]?.trim() ?? '';
    const stepLine = entry?.step.line ?? null;
    if (lineText === '' || stepLine === null) return match;
    const sourceLine = lineNumbersByText.get(lineText)?.find((number) => number >= stepLine);
    return sourceLine === undefined ? match : `${file}:${sourceLine}`;
  };
  return (text) => text.replace(unitLocationPattern, translate);
}
