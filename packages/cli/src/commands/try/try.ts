// try: in each run of a command one request to the store fails, which finds the failure that a program does not survive.
import { accessSync, constants, existsSync, mkdirSync, statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, resolve } from 'node:path';
import { errorMessage, exitCodes, shellWord } from '@corral/kit';
import {
  objectOf,
  readAccepted,
  readId,
  renderFindings,
  searchWhole,
  verdictOf,
  withAccepted,
  writeAccepted,
  writeFindingsPage,
  writeJunit,
} from '@corral/search';
import type { Findings, Verdict } from '@corral/search';
import { failureKinds } from '@corral/witness';
import type { Failure, FailureKind } from '@corral/witness';
import type { Context } from '../../context/context.js';
import { show, tell } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { checkBootFlags, optionsOf, requireProgram } from '../../temporary-cluster/boot.js';
import type { SearchFlags } from '../../temporary-cluster/protocol.js';
import type { OpenStage } from '../../temporary-cluster/stage.js';
import { outputForm } from '../../options/forms.js';
import type { ResultForm } from '../../options/forms.js';
import { duration, whole } from '../../options/options.js';
import { protocolNameOf, protocolOf } from '../../protocols/choose.js';

export type TryFlags = SearchFlags & {
  readonly time?: string;
  readonly limit?: string;
  readonly only: readonly string[];
  /** A part of the command line of the program that may be killed. */
  readonly kill?: string;
  readonly jobs?: string;
  readonly accept?: boolean;
  readonly junit?: string;
  readonly page?: string;
};

const acceptedName = 'corral-try.json';
/** Each run of envtest starts an API server. */
const searchMs = { etcd: 120_000, kubernetes: 300_000 };

type Wishes = {
  readonly form: ResultForm;
  readonly jobs: number;
  readonly only: readonly Failure[];
  readonly timeMs: number;
  readonly limitMs: number | undefined;
  readonly accepted: ReadonlySet<string>;
  readonly junitPath: string | undefined;
  readonly pagePath: string | undefined;
};

/** Gives the exit code: 9 for a finding that was not accepted before. */
export async function runTry(
  command: readonly string[],
  flags: TryFlags,
  context: Context,
): Promise<number> {
  const wishes = wishesOf(flags, context);
  requireProgram(command, context);
  const { kill } = flags;
  const options = { kill, command, context, only: wishes.only };
  const setting = await (await protocolOf(flags)).forSearch(flags, options);
  const { protocol, openStage, jobsMax = Infinity } = setting;
  const jobs = Math.min(wishes.jobs, jobsMax);
  const stages: OpenStage[] = [];
  const open = async (): Promise<OpenStage> => {
    const stage = await openStage();
    stages.push(stage);
    return stage;
  };
  const say = (text: string): void => {
    if (flags.quiet !== true) tell(context, text);
  };
  try {
    const { signal } = context;
    const found = await searchWhole({ ...wishes, jobs, protocol, open, kill, signal, say });
    const verdict = await report(found, wishes, { command, flags, context });
    if (verdict === 'broken') return 9;
    if (context.signal.aborted) return 130;
    const [problem] = found.problems;
    if (problem !== undefined) throw problem;
    return verdict === 'untested' ? exitCodes.E_TIMEOUT : 0;
  } finally {
    await Promise.all(stages.map((stage) => stage.close()));
  }
}

/** All that can be wrong with them is said before a cluster boots. Throws UsageError. */
function wishesOf(flags: TryFlags, context: Context): Wishes {
  checkBootFlags(flags);
  // Each has its members and the command.
  const usualJobs = Math.max(1, Math.floor(availableParallelism() / 2));
  const jobs = whole('--jobs', flags.jobs ?? String(usualJobs));
  if (jobs === 0) throw new UsageError('--jobs 0: at least one is needed');
  if (flags.kill?.trim() === '') throw new UsageError('--kill: a part of a command line is needed');
  const only = flags.only.map((text) => readOnly(text, failureKinds[protocolNameOf(flags)]));
  if (flags.kill === undefined && only.some(({ kind }) => kind.startsWith('killed-'))) {
    throw new UsageError(
      'killed-before and killed-after need --kill WORD, which says what may die',
    );
  }
  return {
    form: outputForm(flags),
    jobs,
    only,
    ...patienceOf(flags),
    accepted: readAccepted(resolve(context.folder, acceptedName)),
    junitPath: reportPath('--junit', flags.junit, context),
    pagePath: reportPath('--page', flags.page, context),
  };
}

/** Gives the verdict, which all forms say: with --accept, that about accepted findings. */
async function report(
  searched: Findings,
  { form, accepted, junitPath, pagePath }: Wishes,
  { command, flags, context }: { command: readonly string[]; flags: TryFlags; context: Context },
): Promise<Verdict> {
  const found = flags.accept === true ? withAccepted(searched) : searched;
  if (flags.accept === true) writeAccepted(resolve(context.folder, acceptedName), accepted, found);
  const options = [
    ...optionsOf(flags),
    ...(flags.kill === undefined ? [] : [`--kill ${shellWord(flags.kill)}`]),
    ...(flags.operator === undefined ? [] : [`--operator ${shellWord(flags.operator)}`]),
  ];
  if (junitPath !== undefined) writeJunit(junitPath, found, command);
  if (pagePath !== undefined) writeFindingsPage(pagePath, found, command, options);
  // People see what they accept.
  if (form === 'table') show(context, renderFindings(searched, command, options));
  else await printObject(context, form, objectOf(found, command));
  const written = [flags.accept === true ? acceptedName : undefined, flags.junit, flags.page];
  const names = written.filter((name) => name !== undefined);
  if (names.length > 0 && flags.quiet !== true) tell(context, `wrote ${names.join(', ')}\n`);
  return verdictOf(found);
}

/** People stop at a single failure with a debugger: with --only, neither a run nor the search ends by itself. */
function patienceOf(flags: TryFlags): {
  readonly timeMs: number;
  readonly limitMs: number | undefined;
} {
  const { time, limit, only } = flags;
  const [usualTimeMs, usualLimitMs] =
    only.length > 0 ? [Infinity, Infinity] : [searchMs[protocolNameOf(flags)], undefined];
  return {
    timeMs: time === undefined ? usualTimeMs : duration('--time', time),
    limitMs: limit === undefined ? usualLimitMs : duration('--limit', limit),
  };
}

/** A result that cannot be written would cost a whole search. Throws UsageError. */
function reportPath(
  option: string,
  name: string | undefined,
  { folder }: Context,
): string | undefined {
  if (name === undefined) return undefined;
  const path = resolve(folder, name);
  try {
    mkdirSync(dirname(path), { recursive: true });
    accessSync(dirname(path), constants.W_OK);
    if (!existsSync(path) || statSync(path).isFile()) return path;
  } catch (error) {
    throw new UsageError(`${option} ${name}: ${errorMessage(error)}`);
  }
  throw new UsageError(`${option} ${name}: that is no file`);
}

function readOnly(text: string, kinds: readonly FailureKind[]): Failure {
  const failure = readId(text, kinds);
  if (failure !== undefined) return failure;
  throw new UsageError(
    `--only '${text}': NAME#COUNT=FAILURE is needed, as a finding has it. FAILURE is one of ${kinds.join(', ')}`,
  );
}
