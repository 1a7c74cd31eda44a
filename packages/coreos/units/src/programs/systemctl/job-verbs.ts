// The verbs of systemctl(1) that start and stop units and wait for the result.
import { errorMessage } from '@corral/kit';
import type { UnitStatus } from '../../manager/unit-manager.js';
import { expandNames } from '../program.js';
import { requireArgs } from './options.js';
import type { VerbContext, Verb } from './options.js';

const exitCodes = { failed: 1, notApplicable: 3, notFound: 5 } as const;

/** Completes systemctl's message "Job for NAME failed because …" for each unit result. */
const failureReasons: Readonly<Record<string, string>> = {
  'exit-code': 'the control process exited with error code',
  signal: 'a fatal signal was delivered to the control process',
  'core-dump': 'a fatal signal was delivered causing the control process to dump core',
  timeout: 'a timeout was exceeded',
  resources: 'of unavailable resources or another system error',
  'start-limit-hit': 'start of the service was attempted too often',
};

export const jobVerbs: Readonly<Record<string, Verb>> = {
  ...Object.fromEntries(
    [
      'start',
      'stop',
      'restart',
      'reload',
      'try-restart',
      'reload-or-restart',
      'reload-or-try-restart',
    ].map((command) => [
      command,
      (context: VerbContext) => runJobs(command, requireArgs(context), context),
    ]),
  ),
  condrestart: (context) => runJobs('try-restart', requireArgs(context), context),
  'reset-failed': resetFailed,
};

/** Runs all jobs concurrently, as systemctl does. The last failure determines the exit code. */
export async function runJobs(
  command: string,
  args: readonly string[],
  context: VerbContext,
): Promise<number> {
  const knownNames = (await context.control.units.states()).map(({ name }) => name);
  const jobs = expandNames(args, knownNames).map((name) => runJob(command, name, context));
  return (await Promise.all(jobs)).findLast((code) => code !== 0) ?? 0;
}

async function runJob(command: string, name: string, context: VerbContext): Promise<number> {
  const { control, options, stderr } = context;
  const [status] = await control.units.states([name]);
  const jobError = status && findJobError(command, status);
  if (command === 'reload' && jobError === undefined) {
    if (status?.activeState !== 'active') {
      stderr(`${name} is not active, cannot reload.\n`);
      return exitCodes.failed;
    }
    if (!(await canReload(name, context))) {
      const message = `Job type reload is not applicable for unit ${name}.`;
      stderr(`Failed to reload ${name}: ${message}\n`);
      return exitCodes.notApplicable;
    }
  }
  if (jobError !== undefined) {
    stderr(`Failed to ${command} ${name}: ${jobError.message}\n`);
    return jobError.code;
  }
  const job = control.units.command(command, name);
  if (options['no-block'] === true) {
    // With --no-block, do not wait for the job. It keeps running after this program exits.
    job.catch(() => undefined);
    await control.units.states([name]);
    return 0;
  }
  const result = await job;
  // A unit whose condition is not met is skipped, which counts as success.
  if (result === 'done' || (result === 'skipped' && (await isLoaded(name, context)))) return 0;
  stderr(`${await explainFailure(name, result, context)}\n`);
  return exitCodes.failed;
}

function findJobError(
  command: string,
  { name, loadState, activeState, reason }: UnitStatus,
): { readonly message: string; readonly code: number } | undefined {
  if (loadState === 'not-found' && activeState === 'inactive') {
    const missingState = command === 'stop' ? 'loaded' : 'found';
    return { message: `Unit ${name} not ${missingState}.`, code: exitCodes.notFound };
  }
  if (command === 'stop') return undefined;
  if (loadState === 'masked') return { message: `Unit ${name} is masked.`, code: exitCodes.failed };
  if (loadState !== 'loaded') {
    const message = `Unit ${name} has a bad unit file setting${reason === undefined ? '' : `: ${reason}`}.`;
    return { message, code: exitCodes.failed };
  }
  return undefined;
}

async function canReload(name: string, { control }: VerbContext): Promise<boolean> {
  const files = await control.files.textsOf(name);
  return files.some(({ text }) => /^[ \t]*ExecReload[ \t]*=[ \t]*\S/m.test(text));
}

async function isLoaded(name: string, { control }: VerbContext): Promise<boolean> {
  const [unit] = await control.units.states([name]);
  return unit?.loadState === 'loaded';
}

async function explainFailure(
  name: string,
  result: string,
  { control }: VerbContext,
): Promise<string> {
  if (result === 'canceled') return `Job for ${name} canceled.`;
  if (result === 'dependency') return `A dependency job for ${name} failed.`;
  const [unit] = await control.units.states([name]);
  const reason = failureReasons[unit?.result ?? ''] ?? unit?.reason ?? 'it is not running';
  return (
    `Job for ${name} failed because ${reason}.\n` +
    `See "systemctl status ${name}" and "journalctl -xeu ${name}" for details.`
  );
}

async function resetFailed({ control, args, stderr }: VerbContext): Promise<number> {
  const units = await control.units.states();
  const failed = units.filter(({ activeState }) => activeState === 'failed');
  if (args.length === 0) {
    for (const { name } of failed) await control.units.command('reset-failed', name);
    return 0;
  }
  let code = 0;
  const knownNames = units.map(({ name }) => name);
  for (const name of expandNames(args, knownNames)) {
    try {
      if (!knownNames.includes(name)) throw new Error(`Unit ${name} not loaded.`);
      await control.units.command('reset-failed', name);
    } catch (error) {
      stderr(`Failed to reset failed state of unit ${name}: ${errorMessage(error)}\n`);
      code = exitCodes.failed;
    }
  }
  return code;
}
