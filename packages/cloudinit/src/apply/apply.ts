// Executes the steps of a plan on a target, in order. Minor problems are only reported. The caller
// decides whether a failed step aborts the run.
import { errorMessage, stackSuffix } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { UnitError } from '@corral/units';
import { CloudinitError } from '../read/errors.js';
import { authorizeAndCheckKeys, importKeys, describeKeySource } from './ssh-keys.js';
import type { FetchKeys } from './ssh-keys.js';
import type { Step } from './plan.js';
import type { Target } from './target.js';

export type ApplyReport = {
  /** One log line per completed action, worded as in the original coreos-cloudinit. */
  readonly lines: readonly string[];
  /** Failures that did not stop the run. */
  readonly problems: readonly string[];
};

/**
 * Executes the steps on the target, in order. If a step fails and `onFailure` is not set, rejects
 * with a CloudinitError (E_APPLY) that names the step.
 */
export async function applyPlan(
  steps: readonly Step[],
  target: Target,
  options: {
    readonly logger?: Logger;
    readonly signal?: AbortSignal;
    /**
     * Called for each log line while the plan is still running, because a step such as starting a
     * unit can take a long time.
     */
    readonly onLine?: (line: string) => void;
    /** Called for each problem (a failure that does not stop the run) as soon as its step has finished. */
    readonly onProblem?: (problem: string) => void;
    /** Called for each failed step. If set, the remaining steps still run. */
    readonly onFailure?: (failure: CloudinitError) => void;
    /** If omitted, no SSH keys are fetched, and each skipped import is reported as a problem. */
    readonly fetchKeys?: FetchKeys;
  } = {},
): Promise<ApplyReport> {
  const lines: string[] = [];
  const problems: string[] = [];
  /** Users that could not be created. Their SSH key steps are skipped. */
  const failedUsers = new Set<string>();
  for (const step of steps) {
    options.signal?.throwIfAborted();
    const isKeyStep = step.kind === 'ssh-keys' || step.kind === 'import-keys';
    if (isKeyStep && failedUsers.has(step.user)) continue;
    const countsBefore = { lines: lines.length, problems: problems.length };
    try {
      if (step.kind === 'unit-command') {
        // Log before running the command, which may take a long time. The original coreos-cloudinit
        // also prints the stray quote at the end.
        options.onLine?.(`Calling unit command "${step.command}" on "${step.unit}"'`);
      }
      await applyStep(step, { target, lines, problems, fetchKeys: options.fetchKeys });
      for (const line of lines.slice(countsBefore.lines)) options.onLine?.(line);
      for (const problem of problems.slice(countsBefore.problems)) options.onProblem?.(problem);
    } catch (error) {
      const message = `${describeStep(step)} failed: ${errorMessage(error)}${stackSuffix(error)}`;
      const failure =
        error instanceof CloudinitError
          ? error
          : new CloudinitError('E_APPLY', message, { cause: error });
      if (options.onFailure === undefined) throw failure;
      if (step.kind === 'user') failedUsers.add(step.user.name);
      options.onFailure(failure);
    }
  }
  for (const problem of problems) options.logger?.warn(problem);
  return { lines, problems };
}

type ApplyContext = {
  readonly target: Target;
  readonly lines: string[];
  readonly problems: string[];
  readonly fetchKeys: FetchKeys | undefined;
};

async function applyStep(step: Step, context: ApplyContext): Promise<void> {
  const { target, lines, problems } = context;
  switch (step.kind) {
    case 'note':
      lines.push(step.text);
      return;
    case 'problem':
      problems.push(step.text);
      return;
    case 'hostname':
      await target.setHostname(step.name);
      lines.push(`Set hostname to ${step.name}`);
      return;
    case 'user':
      lines.push(
        (await target.ensureUser(step.user)) === 'created'
          ? `Creating user '${step.user.name}'`
          : `User '${step.user.name}' exists, ignoring creation-time fields`,
      );
      return;
    case 'ssh-keys':
      problems.push(...(await authorizeAndCheckKeys(step.user, step.keys, target)));
      lines.push(`Authorized SSH keys for ${step.user} user`);
      return;
    case 'import-keys':
      return applyKeyImport(step, context);
    case 'file': {
      const { problem } = await target.writeFile(step);
      if (problem !== undefined) problems.push(`${step.path}: ${problem}`);
      lines.push(`Wrote file ${step.path} to filesystem`);
      return;
    }
    case 'update-conf':
      return writeUpdateConf(step.values, context);
    case 'etc-hosts':
      await writeText('/etc/hosts', `127.0.0.1 ${await target.hostname()}\n`, target);
      lines.push('Wrote file /etc/hosts to filesystem');
      return;
    case 'environment':
      return writeEnvironment(step.values, context);
    case 'mask':
      await target.mask(step.path);
      lines.push(`Masking unit file "${step.unit}"`);
      return;
    case 'unmask':
      if ((await target.unmask(step.path)) !== 'refused') return;
      lines.push(`${step.path} is not null or empty, refusing to unmask`);
      return;
    case 'enable':
      return enableUnit(step, context);
    case 'daemon-reload':
      return target.daemonReload();
    case 'unit-command': {
      const result = await target.command(step.command, step.unit);
      lines.push(`Result of "${step.command}" on "${step.unit}": ${result}`);
      return;
    }
    case 'take-down':
      return takeDownInterface(step.name, context);
    case 'load-module':
      return loadModule(step, context);
    default:
      step satisfies never;
  }
}

type StepOfKind<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>;

async function applyKeyImport(
  step: StepOfKind<'import-keys'>,
  { target, lines, problems, fetchKeys }: ApplyContext,
): Promise<void> {
  if (fetchKeys === undefined) {
    const linePrefix = step.line === undefined ? '' : `line ${step.line}: `;
    problems.push(
      `${linePrefix}SSH keys of ${describeKeySource(step.from)} are not fetched for this node`,
    );
    return;
  }
  problems.push(...(await importKeys(step, target, fetchKeys)));
  lines.push(`Authorized SSH keys of ${describeKeySource(step.from)} for ${step.user} user`);
}

async function enableUnit(
  { unit, runtime }: StepOfKind<'enable'>,
  { target, lines, problems }: ApplyContext,
): Promise<void> {
  try {
    await target.enable(unit, { runtime });
    lines.push(`Enabled unit "${unit}"`);
  } catch (error) {
    // An invalid unit file is a mistake in the config, and must not stop the rest of the node from
    // booting.
    if (!(error instanceof UnitError)) throw error;
    problems.push(`${unit} is not enabled: ${error.message}`);
  }
}

async function loadModule(
  { name, options }: StepOfKind<'load-module'>,
  { target, lines }: ApplyContext,
): Promise<void> {
  const args = [name, ...options].join(' ');
  lines.push(
    (await target.loadModule(name, options)) === 'done'
      ? `Probing LKM "${name}" ("${args}")`
      : `Kernel modules are not loaded with -root. On the machine, run: modprobe ${args}`,
  );
}

async function takeDownInterface(
  name: string,
  { target, lines, problems }: ApplyContext,
): Promise<void> {
  try {
    const result = await target.takeDown(name);
    if (result === 'done') lines.push(`Taking down interface "${name}"`);
    if (result === 'skipped') {
      lines.push(
        `Interfaces are not changed with -root. On the machine, run: ip link set dev ${name} down`,
      );
    }
  } catch (error) {
    // Not fatal: the interface still gets its new settings, in addition to the old ones.
    problems.push(errorMessage(error));
  }
}

async function writeUpdateConf(
  values: readonly (readonly [string, string])[],
  { target, lines, problems }: ApplyContext,
): Promise<void> {
  const path = '/etc/coreos/update.conf';
  const baseText =
    (await readNormalizedText(path, target)) ??
    (await readNormalizedText('/usr/share/coreos/update.conf', target));
  const pendingValues = new Map(values);
  // The original coreos-cloudinit fails if neither update.conf exists. That is normal in a new root
  // directory, so start from an empty file instead.
  const updatedLines = splitLines(baseText ?? '').map((line) => {
    for (const [name, value] of pendingValues) {
      if (!line.startsWith(name)) continue;
      pendingValues.delete(name);
      return `${name}=${value}`;
    }
    return line;
  });
  for (const [name, value] of pendingValues) updatedLines.push(`${name}=${value}`);
  await writeText(path, updatedLines.map((line) => `${line}\n`).join(''), target);
  if (baseText === undefined) {
    problems.push('found no existing update.conf; creating /etc/coreos/update.conf from scratch');
  }
  lines.push('Wrote file /etc/coreos/update.conf to filesystem');
}

async function writeEnvironment(
  values: readonly (readonly [string, string])[],
  context: ApplyContext,
): Promise<void> {
  const { target } = context;
  const path = '/etc/environment';
  const oldText = (await readNormalizedText(path, target)) ?? '';
  const lines = splitLines(oldText);
  const addedLines: string[] = [];
  for (const [name, value] of values) {
    const index = lines.findIndex((line) => line.startsWith(`${name}=`));
    if (index >= 0) lines[index] = `${name}=${value}`;
    else addedLines.push(`${name}=${value}`);
  }
  const newText = [...lines, ...addedLines.sort()].map((line) => `${line}\n`).join('');
  if (newText === oldText) return;
  await writeText(path, newText, target);
  context.lines.push('Updated /etc/environment');
}

/** Reads a text file, stripping the byte order mark and the CRLF line endings that some editors write. */
async function readNormalizedText(path: string, target: Target): Promise<string | undefined> {
  return (await target.readText(path))?.replace(/^\uFEFF+/, '').replaceAll('\r\n', '\n');
}

async function writeText(path: string, text: string, target: Target): Promise<void> {
  await target.writeFile({ path, bytes: Buffer.from(text), mode: 0o644, owner: '' });
}

function splitLines(text: string): string[] {
  return text.split('\n').filter((line, i, all) => line !== '' || i < all.length - 1);
}

function describeStep(step: Step): string {
  if (step.kind === 'file') return `writing ${step.path}`;
  if (step.kind === 'unit-command') return `"${step.command}" on "${step.unit}"`;
  if (step.kind === 'daemon-reload') return 'systemd daemon-reload';
  return step.kind;
}
