// Carries a plan out on a target, in order. A mere nuisance is reported; whether a failure
// ends the run is up to the caller.
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { UnitError } from '@corral/units';
import { CloudinitError } from '../read/errors.js';
import { authorize, importKeys, whose } from './keys.js';
import type { FetchKeys } from './keys.js';
import type { Step } from './plan.js';
import type { Target } from './target.js';

export type ApplyReport = {
  /** One line per thing done, in the original's words. */
  readonly lines: readonly string[];
  /** Failures that did not stop the run. */
  readonly problems: readonly string[];
};

/** Rejects with CloudinitError E_APPLY naming the step, unless somebody takes failures. */
export async function applyPlan(
  steps: readonly Step[],
  target: Target,
  options: {
    readonly logger?: Logger;
    readonly signal?: AbortSignal;
    /** Each line and each problem when it happens: a unit's start can take long. */
    readonly onLine?: (line: string) => void;
    readonly onProblem?: (problem: string) => void;
    /** Takes each step that failed, and the others are carried out all the same. */
    readonly onFailure?: (failure: CloudinitError) => void;
    /** Without it nobody's keys are fetched, and a problem says so. */
    readonly fetchKeys?: FetchKeys;
  } = {},
): Promise<ApplyReport> {
  const lines: string[] = [];
  const problems: string[] = [];
  /** Users who could not be made get no keys. */
  const missing = new Set<string>();
  for (const step of steps) {
    options.signal?.throwIfAborted();
    const isOfUser = step.kind === 'ssh-keys' || step.kind === 'import-keys';
    if (isOfUser && missing.has(step.user)) continue;
    const seen = { lines: lines.length, problems: problems.length };
    try {
      if (step.kind === 'unit-command') {
        // Said before, since it may take long; the quote at its end is the original's.
        options.onLine?.(`Calling unit command "${step.command}" on "${step.unit}"'`);
      }
      await applyStep(step, { target, lines, problems, fetchKeys: options.fetchKeys });
      for (const line of lines.slice(seen.lines)) options.onLine?.(line);
      for (const problem of problems.slice(seen.problems)) options.onProblem?.(problem);
    } catch (error) {
      const message = `${describe(step)} failed: ${errorMessage(error)}`;
      const failure =
        error instanceof CloudinitError
          ? error
          : new CloudinitError('E_APPLY', message, { cause: error });
      if (options.onFailure === undefined) throw failure;
      if (step.kind === 'user') missing.add(step.user.name);
      options.onFailure(failure);
    }
  }
  for (const problem of problems) options.logger?.warn(problem);
  return { lines, problems };
}

type Doing = {
  readonly target: Target;
  readonly lines: string[];
  readonly problems: string[];
  readonly fetchKeys: FetchKeys | undefined;
};

async function applyStep(step: Step, doing: Doing): Promise<void> {
  const { target, lines, problems } = doing;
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
      problems.push(...(await authorize(step.user, step.keys, target)));
      lines.push(`Authorized SSH keys for ${step.user} user`);
      return;
    case 'import-keys':
      return addOthersKeys(step, doing);
    case 'file': {
      const { problem } = await target.writeFile(step);
      if (problem !== undefined) problems.push(`${step.path}: ${problem}`);
      lines.push(`Wrote file ${step.path} to filesystem`);
      return;
    }
    case 'update-conf':
      return writeUpdateConf(step.values, doing);
    case 'etc-hosts':
      await writeText('/etc/hosts', `127.0.0.1 ${await target.hostname()}\n`, target);
      lines.push('Wrote file /etc/hosts to filesystem');
      return;
    case 'environment':
      return writeEnvironment(step.values, doing);
    case 'mask':
      await target.mask(step.path);
      lines.push(`Masking unit file "${step.unit}"`);
      return;
    case 'unmask':
      if ((await target.unmask(step.path)) !== 'refused') return;
      lines.push(`${step.path} is not null or empty, refusing to unmask`);
      return;
    case 'enable':
      return enable(step, doing);
    case 'daemon-reload':
      return target.daemonReload();
    case 'unit-command': {
      const result = await target.command(step.command, step.unit);
      lines.push(`Result of "${step.command}" on "${step.unit}": ${result}`);
      return;
    }
    case 'take-down':
      return takeDown(step.name, doing);
    case 'load-module':
      return loadModule(step, doing);
    default:
      step satisfies never;
  }
}

type StepOf<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>;

async function addOthersKeys(
  step: StepOf<'import-keys'>,
  { target, lines, problems, fetchKeys }: Doing,
): Promise<void> {
  if (fetchKeys === undefined) {
    const place = step.line === undefined ? '' : `line ${step.line}: `;
    problems.push(`${place}SSH keys of ${whose(step.from)} are not fetched for this node`);
    return;
  }
  problems.push(...(await importKeys(step, target, fetchKeys)));
  lines.push(`Authorized SSH keys of ${whose(step.from)} for ${step.user} user`);
}

async function enable(
  { unit, runtime }: StepOf<'enable'>,
  { target, lines, problems }: Doing,
): Promise<void> {
  try {
    await target.enable(unit, { runtime });
    lines.push(`Enabled unit "${unit}"`);
  } catch (error) {
    // A unit's text is its author's business; the rest of the node still boots.
    if (!(error instanceof UnitError)) throw error;
    problems.push(`${unit} is not enabled: ${error.message}`);
  }
}

async function loadModule(
  { name, options }: StepOf<'load-module'>,
  { target, lines }: Doing,
): Promise<void> {
  const words = [name, ...options].join(' ');
  lines.push(
    (await target.loadModule(name, options)) === 'done'
      ? `Probing LKM "${name}" ("${words}")`
      : `Kernel modules are not loaded with -root. On the machine, run: modprobe ${words}`,
  );
}

async function takeDown(name: string, { target, lines, problems }: Doing): Promise<void> {
  try {
    const result = await target.takeDown(name);
    if (result === 'done') lines.push(`Taking down interface "${name}"`);
    if (result === 'skipped') {
      lines.push(
        `Interfaces are not changed with -root. On the machine, run: ip link set dev ${name} down`,
      );
    }
  } catch (error) {
    // Its new settings come all the same, beside the old ones.
    problems.push(errorMessage(error));
  }
}

async function writeUpdateConf(
  values: readonly (readonly [string, string])[],
  { target, lines, problems }: Doing,
): Promise<void> {
  const path = '/etc/coreos/update.conf';
  const start =
    (await readPlain(path, target)) ?? (await readPlain('/usr/share/coreos/update.conf', target));
  const open = new Map(values);
  // The original gives up without a text to start from; a bare root has none.
  const changed = linesIn(start ?? '').map((line) => {
    for (const [name, value] of open) {
      if (!line.startsWith(name)) continue;
      open.delete(name);
      return `${name}=${value}`;
    }
    return line;
  });
  for (const [name, value] of open) changed.push(`${name}=${value}`);
  await writeText(path, changed.map((line) => `${line}\n`).join(''), target);
  if (start === undefined) {
    problems.push('found no existing update.conf; creating /etc/coreos/update.conf from scratch');
  }
  lines.push('Wrote file /etc/coreos/update.conf to filesystem');
}

async function writeEnvironment(
  values: readonly (readonly [string, string])[],
  doing: Doing,
): Promise<void> {
  const { target } = doing;
  const path = '/etc/environment';
  const before = (await readPlain(path, target)) ?? '';
  const lines = linesIn(before);
  const added: string[] = [];
  for (const [name, value] of values) {
    const at = lines.findIndex((line) => line.startsWith(`${name}=`));
    if (at >= 0) lines[at] = `${name}=${value}`;
    else added.push(`${name}=${value}`);
  }
  const after = [...lines, ...added.sort()].map((line) => `${line}\n`).join('');
  if (after === before) return;
  await writeText(path, after, target);
  doing.lines.push('Updated /etc/environment');
}

/** Some editors begin a file with a byte order mark, and those of Windows have line ends of their own. */
async function readPlain(path: string, target: Target): Promise<string | undefined> {
  return (await target.readText(path))?.replace(/^\uFEFF+/, '').replaceAll('\r\n', '\n');
}

async function writeText(path: string, text: string, target: Target): Promise<void> {
  await target.writeFile({ path, bytes: Buffer.from(text), mode: 0o644, owner: '' });
}

function linesIn(text: string): string[] {
  return text.split('\n').filter((line, i, all) => line !== '' || i < all.length - 1);
}

function describe(step: Step): string {
  if (step.kind === 'file') return `writing ${step.path}`;
  if (step.kind === 'unit-command') return `"${step.command}" on "${step.unit}"`;
  if (step.kind === 'daemon-reload') return 'systemd daemon-reload';
  return step.kind;
}
