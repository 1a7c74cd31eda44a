// coreos-cloudinit as a function. It parses the flags, then validates the user-data, or applies it
// to the machine or under -root.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  TextEncodingError,
  TooLargeError,
  errorMessage,
  escapeControls,
  readLimitedSync,
  stackSuffix,
  systemClock,
} from '@corral/kit';
import { runProgram } from '@corral/units';
import { allFindings } from '../check/check.js';
import { formatFindingWithExcerpt, groupFindings } from '../check/findings/findings.js';
import { toLegacyReport, formatLegacyEntry } from '../check/legacy-report.js';
import { parseUserData } from '../check/parse.js';
import { emptyConfig } from '../config/decode.js';
import { coreosDir } from '../apply/coreos-dir.js';
import { CloudinitError } from '../read/errors.js';
import type { UserData } from '../check/parse.js';
import { convertNetconf } from '../netconf/index.js';
import { substituteAddresses, findUnresolvedVariables } from '../read/substitute.js';
import type { Addresses } from '../read/substitute.js';
import { splitLinesCached } from '../read/text-lines.js';
import { readUserData, userDataBytesMax } from '../read/user-data.js';
import type { DecodedUserData } from '../read/user-data.js';
import { resolveAddresses, mergeMetadata } from '../sources/merge.js';
import { emptyMetadata } from '../sources/data-source.js';
import type { SourceFlag } from '../sources/open.js';
import type { HostSystem, DataSource, Dependencies } from '../sources/data-source.js';
import { applyUserData } from './apply-user-data.js';
import { readCommandLine } from './flags.js';
import type { CloudinitOptions } from './flags.js';

type ProcessIo = {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  readonly isTerminal: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Tunes V8 to finish a short run sooner, at the cost of slowing down a long one. */
  readonly tuneForShortRun: () => void;
};

/**
 * V8 is only tuned for user-data with at least this many lines. For smaller input, loading node:v8
 * takes longer than the tuning saves.
 */
const v8TuningLinesMin = 1000;
/**
 * V8 is only tuned for user-data up to this length. Larger input takes so long to check that V8's
 * default settings are faster.
 */
const v8TuningLengthMax = 256 * 1024;

const localMachine: HostSystem = {
  root: '/',
  clock: systemClock,
  run: runProgram,
  githubApi: 'https://api.github.com/',
};

/** Runs one command line; resolves to the exit code. */
export async function runCloudinit(
  args: readonly string[],
  io: ProcessIo,
  machine: HostSystem = localMachine,
): Promise<number> {
  const commandLine = readCommandLine(args);
  if (commandLine.kind === 'run') return run(commandLine.arguments, io, machine);
  io[commandLine.stream](commandLine.text);
  return commandLine.code;
}

type LoadedUserData = {
  readonly displayName: string;
  /** Undefined if the user-data could not be read. The error has already been logged. */
  readonly content: DecodedUserData | undefined;
  /**
   * The data source that provided the user-data. Undefined if the only source is a file, which is
   * read directly.
   */
  readonly source: DataSource | undefined;
};

async function run(options: CloudinitOptions, io: ProcessIo, machine: HostSystem): Promise<number> {
  const log = createLog(io);
  const { environment } = io;
  const { fetchAttempts } = options;
  const dependencies: Dependencies = { ...machine, environment, log, fetchAttempts };
  const loaded = await loadUserData(options.sources, dependencies);
  if (loaded === undefined) return 1;
  const { content, source } = loaded;
  const isRead = content !== undefined;
  const parsed = reportFindings(loaded, options, io);
  if (options.validate) return isRead && parsed.findings.length === 0 ? 0 : 1;
  if (!isRead && source?.metadata === undefined) return options.ignoreFailure ? 0 : 1;
  const fetched = await runOrLog('fetching meta-data from datasource', log, async () => {
    if (source !== undefined) log(`Fetching meta-data from datasource of type "${source.type}"`);
    return (await source?.metadata?.()) ?? emptyMetadata;
  });
  if (fetched === undefined) return 1;
  const metadata = fetched.value;
  const addresses = resolveAddresses(metadata, environment);
  const text = content?.text ?? '';
  const substitutedText = substituteAndWarn(text, addresses, log);
  const data = substitutedText === text ? parsed : parseUserData(substitutedText);
  if (data.kind === 'ignition') {
    io.stdout('Detected an Ignition config. Exiting...');
    return 0;
  }
  if (data.kind === 'error') printParseError(data, io);
  // As in the original, the platform's metadata is applied even if the user-data is invalid.
  const userConfig = data.kind === 'cloud-config' ? data.config : emptyConfig();
  if (source !== undefined) log('Merging cloud-config from meta-data and user-data');
  const config = mergeMetadata(userConfig, metadata, log);
  const network = await runOrLog(
    'to generate interfaces',
    log,
    () => options.netconfFormat && convertNetconf(options.netconfFormat, metadata.network),
  );
  if (network === undefined) return 1;
  // Refuse to apply a config to a machine that is not CoreOS. Unlike the original coreos-cloudinit,
  // this program may run on a laptop, which a forgotten -root flag would reconfigure.
  if (options.root === '' && !existsSync(join(machine.root, coreosDir))) {
    log(`this machine is not a CoreOS node (no ${coreosDir}): specify a directory with -root=DIR`);
    return 1;
  }
  const script = data.kind === 'script' ? substitutedText : undefined;
  const job = { config, addresses, network: network.value, script };
  const succeeded = await applyUserData(job, options, dependencies);
  const isParsed = isRead && data.kind !== 'error';
  return succeeded && (isParsed || options.ignoreFailure) ? 0 : 1;
}

function reportFindings(
  { content, displayName }: LoadedUserData,
  options: CloudinitOptions,
  io: ProcessIo,
): UserData {
  const text = content?.text ?? '';
  if (text.length <= v8TuningLengthMax && splitLinesCached(text).length >= v8TuningLinesMin) {
    io.tuneForShortRun();
  }
  const isPretty = (options.report ?? (io.isTerminal ? 'pretty' : 'reference')) === 'pretty';
  const notes = content?.notes ?? [];
  const parsed = parseUserData(text, { rules: options.rules, notes, withHints: isPretty });
  const lines = isPretty
    ? groupFindings(allFindings(parsed)).map(({ finding, others: otherLineNumbers }) =>
        formatFindingWithExcerpt(finding, text, displayName, otherLineNumbers),
      )
    : toLegacyReport(parsed).map((entry) => escapeControls(formatLegacyEntry(entry)));
  // Print with a single write, because there may be thousands of lines.
  if (lines.length > 0) io.stderr(`${lines.join('\n')}\n`);
  return parsed;
}

/** Runs `operation` and returns its result as `value`. If it throws, logs the error and returns undefined. */
async function runOrLog<T>(
  action: string,
  log: (line: string) => void,
  operation: () => T | Promise<T>,
): Promise<{ readonly value: T } | undefined> {
  try {
    return { value: await operation() };
  } catch (error) {
    log(`Failed ${action}: ${errorMessage(error)}${stackSuffix(error)}`);
    return undefined;
  }
}

function substituteAndWarn(
  text: string,
  addresses: Addresses,
  log: (line: string) => void,
): string {
  for (const name of findUnresolvedVariables(text, addresses)) {
    const variable = `COREOS_${name.slice(1).toUpperCase()}`;
    log(`warning: ${name} has no value and is replaced with an empty string; set ${variable}`);
  }
  return substituteAddresses(text, addresses);
}

function printParseError(
  { findings, isYaml }: Extract<UserData, { readonly kind: 'error' }>,
  { stdout }: ProcessIo,
): void {
  const message = findings[0]?.referenceMessage ?? '';
  const reason = isYaml ? `yaml: ${message}` : 'Unrecognized user-data format';
  stdout(`Failed to parse user-data: ${escapeControls(reason)}\nContinuing...\n`);
}

/** Loads the user-data from the first usable source. If there is none, logs the reason and returns undefined. */
async function loadUserData(
  sources: readonly SourceFlag[],
  dependencies: Dependencies,
): Promise<LoadedUserData | undefined> {
  const [firstSource] = sources;
  if (sources.length > 1 || firstSource?.flag !== 'from-file') {
    const { fetchUserData } = await import('../sources/fetch.js');
    const fetched = await fetchUserData(sources, dependencies);
    return fetched === undefined ? undefined : { ...fetched, displayName: fetched.source.location };
  }
  // If the only source is a file, do not wait for it to appear: a missing file is an immediate error.
  const displayName = firstSource.value;
  try {
    const bytes = readLimitedSync(displayName, userDataBytesMax);
    return { displayName, content: readUserData(bytes), source: undefined };
  } catch (error) {
    const isKnownError = [CloudinitError, TextEncodingError, TooLargeError].some(
      (errorClass) => error instanceof errorClass,
    );
    dependencies.log(
      `${isKnownError ? `${displayName}: ` : 'Failed fetching user-data: '}${errorMessage(error)}`,
    );
    return { displayName, content: undefined, source: undefined };
  }
}

function createLog({ stderr }: ProcessIo): (line: string) => void {
  return (line) => stderr(`${escapeControls(line)}\n`);
}
