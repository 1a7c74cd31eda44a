// Parses and validates the flags of `corral try` before any cluster boots.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessage, makeDirs } from '@corral/kit';
import { readAccepted, parseFaultId } from '@corral/fault-search';
import type { Shard } from '@corral/fault-search';
import { selectProtocolName, checkBootFlags } from '@corral/test-environment';
import type { SearchFlags } from '@corral/test-environment';
import { requestFaultKinds } from '@corral/fault-proxy';
import type { RequestFault, RequestFaultKind } from '@corral/fault-proxy';
import type { Context } from '../../context/context.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../../options/output-format.js';
import { readDuration, readInteger } from '../../options/options.js';
import { UsageError } from '../../render/error.js';
import { chooseDefaultJobs } from './default-jobs.js';

export type TryFlags = CommonOptions &
  SearchFlags & {
    readonly time?: string;
    readonly runTimeout?: string;
    /** An older name for `runTimeout`. */
    readonly limit?: string;
    readonly only: readonly string[];
    /** Processes whose command line contains this text may be killed. */
    readonly kill?: string;
    readonly test?: string;
    /** A shell command that prints the names of the tests. */
    readonly list?: string;
    readonly strict?: boolean;
    readonly shard?: string;
    readonly accept?: boolean;
    readonly junit?: string;
    readonly html?: string;
    /** An older name for `html`. */
    readonly page?: string;
  };

export const acceptedFileName = 'corral-try.json';
const defaultSearchTimeMs = 300_000;

export type TryOptions = {
  readonly shard: Shard | undefined;
  readonly isStrict: boolean;
  readonly format: ResultFormat;
  readonly jobs: number;
  readonly only: readonly RequestFault[];
  readonly timeMs: number;
  /** The timeout for each test run (`--run-timeout`). */
  readonly limitMs: number | undefined;
  readonly accepted: ReadonlySet<string>;
  readonly junitPath: string | undefined;
  readonly htmlPath: string | undefined;
};

/** Converts the flags into the options of the search. Throws UsageError if a flag is invalid. */
export function readTryOptions(flags: TryFlags, context: Context): TryOptions {
  checkBootFlags(flags);
  const defaultJobs = chooseDefaultJobs(selectProtocolName(flags));
  const jobs = readInteger('--jobs', flags.jobs ?? String(defaultJobs));
  if (jobs === 0) throw new UsageError('--jobs 0: must be at least 1');
  if (flags.kill?.trim() === '')
    throw new UsageError('--kill: expected part of the command line of the process to kill');
  const only = flags.only.map((text) =>
    parseOnlyOption(text, requestFaultKinds[selectProtocolName(flags)]),
  );
  if (flags.kill === undefined && only.some(({ kind }) => kind.startsWith('killed-'))) {
    throw new UsageError(
      'killed-before and killed-after require --kill TEXT, which selects the processes to kill',
    );
  }
  return {
    format: readOutputFormat(flags),
    jobs,
    only,
    shard: readShard(flags),
    isStrict: flags.strict === true,
    ...readTimeouts(flags),
    accepted: readAccepted(resolve(context.folder, acceptedFileName)),
    junitPath: prepareReportPath('--junit', flags.junit, context),
    htmlPath:
      flags.html === undefined
        ? prepareReportPath('--page', flags.page, context)
        : prepareReportPath('--html', flags.html, context),
  };
}

/**
 * Reads the timeout of the whole search and the timeout of each test run. With `--only`, both timeouts
 * default to unlimited, because users often step through a single fault in a debugger.
 */
function readTimeouts(flags: TryFlags): {
  readonly timeMs: number;
  readonly limitMs: number | undefined;
} {
  const { time, runTimeout, only } = flags;
  const [option, limit] =
    runTimeout === undefined ? ['--limit', flags.limit] : ['--run-timeout', runTimeout];
  const [defaultTimeMs, defaultRunTimeoutMs] =
    only.length > 0 ? [Infinity, Infinity] : [defaultSearchTimeMs, undefined];
  return {
    timeMs: time === undefined ? defaultTimeMs : readDuration('--time', time),
    limitMs: limit === undefined ? defaultRunTimeoutMs : readDuration(option, limit),
  };
}

/**
 * Creates the report's directory. Throws UsageError if it is not writable, because finding that out
 * at the end would waste the whole search.
 */
function prepareReportPath(
  option: string,
  name: string | undefined,
  { folder: cwd }: Context,
): string | undefined {
  if (name === undefined) return undefined;
  const path = resolve(cwd, name);
  try {
    makeDirs(dirname(path));
    accessSync(dirname(path), constants.W_OK);
    if (!existsSync(path) || statSync(path).isFile()) return path;
  } catch (error) {
    throw new UsageError(`${option} ${name}: ${errorMessage(error)}`);
  }
  throw new UsageError(`${option} ${name}: not a regular file`);
}

function parseOnlyOption(text: string, kinds: readonly RequestFaultKind[]): RequestFault {
  const fault = parseFaultId(text, kinds);
  if (fault !== undefined) return fault;
  throw new UsageError(
    `--only '${text}': expected REQUEST#COUNT=FAULT, as printed in a finding. FAULT is one of ${kinds.join(', ')}. Append -twice, as in refused-twice, to fail the retry as well`,
  );
}

function readShard({ shard, only }: TryFlags): Shard | undefined {
  if (shard === undefined) return undefined;
  if (only.length > 0)
    throw new UsageError(
      '--shard cannot be combined with --only, which injects only the faults that you name',
    );
  const [index = 0, count = 0] = /^(\d{1,6})\/(\d{1,6})$/.exec(shard)?.slice(1).map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  throw new UsageError(
    `--shard ${shard}: expected INDEX/COUNT, such as 1/8 to 8/8 for eight machines`,
  );
}
