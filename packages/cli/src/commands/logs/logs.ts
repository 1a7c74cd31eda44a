// Implements `corral logs`, which merges the logs of the selected nodes by time.
import { existsSync } from 'node:fs';
import { Cluster, UnitLogs, nameFlag, storeUnit } from '@corral/cluster';
import type { TailOptions, LogLine, NodeAccess } from '@corral/cluster';
import { ClusterError, errorMessage, formatLogLine, shellQuote, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { createColors, escapeForTerminal, printOut, printErr } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import type { CommonOptions } from '../../options/output-format.js';
import { printBacklog, printNewLines } from './print-lines.js';
import { LogEvents } from './log-events.js';
import type { EventLine } from './log-events.js';
import { readDuration, findNode, splitNodeList, readInteger } from '../../options/options.js';
import { extractClusterName, openCluster } from '../../options/select-cluster.js';

export type LogFlags = CommonOptions & {
  readonly follow?: boolean;
  readonly unit?: string;
  readonly grep?: string;
  readonly since?: string;
  /** A line count or `all`. Defaults to `all`, except with `--follow` on a terminal without `--since`. */
  readonly tail?: string;
  /** Interleave cluster events with the log lines. On by default only with `--follow` on a terminal. */
  readonly events?: boolean;
  readonly export?: string;
};

type LineContent = Pick<LogLine, 'text' | 'time'>;

const followIntervalMs = 100;
const followTailLines = 20;
const nodeColors = ['cyan', 'yellow', 'green', 'magenta', 'blue', 'red'] as const;

/**
 * Prints the logs of the selected nodes. With `--follow`, continues until Ctrl-C (exit code 130) or until the
 * cluster is removed.
 */
export async function runLogs(
  args: readonly string[],
  rawFlags: LogFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const { rest: names, options: flags } = extractClusterName(
    splitNodeList(args),
    rawFlags,
    context,
  );
  const matches = createLineFilter(flags);
  const tail = readTail(flags, context);
  rejectNumericName(flags.name, context);
  const cluster = await openCluster(undefined, flags, context);
  const selectedNodes =
    names.length === 0 ? undefined : await resolveNodeNames(cluster, names, context);
  const logs = new UnitLogs(cluster, {
    unit: flags.unit,
    nodes: selectedNodes,
    since: readSince(flags),
    last: tail === Infinity ? undefined : toTailOptions(tail, flags, matches),
    follow: flags.follow === true,
    environment: context.environment,
  });
  const { unit = cluster.plan.compose === undefined ? storeUnit : 'the service' } = flags;
  const withEvents = flags.events ?? (flags.follow === true && context.terminal.screen);
  const events = withEvents ? new LogEvents(cluster) : undefined;
  try {
    const print = createPrinter(context, selectedNodes?.length !== 1);
    const isFollowing = flags.follow === true;
    const showsHints = flags.quiet !== true;
    const pastEvents = (await readPastEvents(events, flags)).filter(createSinceFilter(flags));
    const backlog = await printBacklog(
      { logs, matches, events: pastEvents, tail, isFollowing },
      print,
    );
    if (backlog.isTruncated && flags.tail === undefined && showsHints) {
      printErr(context, 'earlier lines omitted; use --tail all to show them\n');
    }
    const logName = `log of ${unit} on ${(selectedNodes ?? logs.accesses.map(({ node }) => node)).join(' ')}`;
    if (!isFollowing) {
      if (!logs.seen) throw await noLogError(cluster, logs.accesses, selectedNodes ?? [], unit);
      if (backlog.isEmpty && showsHints)
        printErr(context, `the ${logName} ${describeEmptyLog(flags)}\n`);
      return;
    }
    if (!logs.seen && showsHints) printErr(context, `no ${logName} yet; waiting for it\n`);
    if (showsHints && (await cluster.status({ units: false })).state === 'stopped') {
      printErr(context, `"${cluster.name}" is stopped; waiting for it to start\n`);
    }
    events?.follow();
    for (;;) {
      await systemClock.sleep(followIntervalMs, { signal: context.signal }).catch(() => undefined);
      if (context.signal.aborted) break;
      if (!existsSync(cluster.folder)) {
        printErr(context, `the cluster "${cluster.name}" was removed\n`);
        return;
      }
      await printNewLines({ logs, matches }, events?.takePending() ?? [], print);
    }
    exit(130);
  } finally {
    logs.close();
    events?.close();
  }
}

/**
 * Reads the cluster's past events from the daemon. Logs must be readable without a working daemon, so errors
 * are ignored unless the user passed `--events`.
 */
async function readPastEvents(
  events: LogEvents | undefined,
  flags: LogFlags,
): Promise<readonly EventLine[]> {
  try {
    return (await events?.readPast()) ?? [];
  } catch (error) {
    if (flags.events === true) throw error;
    return [];
  }
}

function readTail({ tail, follow, since }: LogFlags, { terminal }: Context): number {
  if (tail === 'all') return Infinity;
  if (tail !== undefined) return readInteger('--tail', tail);
  return follow === true && since === undefined && terminal.screen ? followTailLines : Infinity;
}

/**
 * Returns the options for fetching the last `tail` lines of a log. Without `--tail`, fetches one extra line
 * to detect that earlier lines were omitted. With `--tail 0`, still fetches one line to detect an empty log.
 */
function toTailOptions(
  tail: number,
  flags: LogFlags,
  matches: (line: LineContent) => boolean,
): TailOptions {
  const count = flags.tail === undefined ? tail + 1 : Math.max(1, tail);
  return { count, fits: flags.grep === undefined ? undefined : matches };
}

/** Rejects `-n 10` unless a cluster has that name. In journalctl and tail, `-n` takes a line count. */
function rejectNumericName(name: string | undefined, { home }: Context): void {
  if (name === undefined || !/^\d+$/.test(name) || Cluster.list(home).includes(name)) return;
  throw new UsageError(
    `-n selects a cluster, and no cluster is named ${name}. To show the last lines, use --tail ${name}`,
  );
}

/** Returns a predicate that applies `--grep` and `--since`. Throws UsageError if either is invalid. */
function createLineFilter(flags: LogFlags): (line: LineContent) => boolean {
  const pattern = readPattern(flags.grep);
  const isRecent = createSinceFilter(flags);
  return (line) => pattern?.test(line.text) !== false && isRecent(line);
}

/** Returns a predicate that applies `--since`. Lines whose time is unknown pass the filter. Throws UsageError. */
function createSinceFilter(flags: LogFlags): (line: LineContent) => boolean {
  const since = readSince(flags) ?? '';
  return ({ time }) => time === '' || time >= since;
}

function readSince({ since }: LogFlags): string | undefined {
  if (since === undefined) return undefined;
  // Clamp to the epoch, because a huge duration would produce an invalid Date.
  const time = Math.max(0, systemClock.wallTime() - readDuration('--since', since));
  return new Date(time).toISOString();
}

function readPattern(text: string | undefined): RegExp | undefined {
  if (text === undefined) return undefined;
  try {
    return new RegExp(text);
  } catch (error) {
    throw new UsageError(`--grep ${text}: ${errorMessage(error)}`);
  }
}

function describeEmptyLog({ grep, since }: LogFlags): string {
  const filters = [
    ...(grep === undefined ? [] : [`--grep ${grep}`]),
    ...(since === undefined ? [] : [`--since ${since}`]),
  ];
  return filters.length === 0 ? 'is empty' : `has no lines that match ${filters.join(' ')}`;
}

/**
 * Returns a function that prints one log line or event. Log lines are reformatted only on a terminal, because
 * piped output may be parsed.
 */
function createPrinter(context: Context, withName: boolean): (line: LogLine | EventLine) => void {
  const c = createColors(context, 'stdout');
  const seenNodes: string[] = [];
  return (line) => {
    const { node, text } = line;
    if (context.terminal.screen && 'displayText' in line) {
      printOut(context, `${c.bold(line.displayText)}\n`);
      return;
    }
    if (!seenNodes.includes(node)) seenNodes.push(node);
    const color = nodeColors[seenNodes.indexOf(node) % nodeColors.length] ?? 'cyan';
    const name = withName ? escapeForTerminal(`${c[color](node)}  `) : '';
    context.streams.stdout(`${name}${context.terminal.screen ? formatLogLine(text) : text}\n`);
  };
}

async function noLogError(
  cluster: Cluster,
  accesses: readonly NodeAccess[],
  selectedNodes: readonly string[],
  unit: string,
): Promise<ClusterError> {
  const names = accesses.map(({ node }) => node);
  const nodes = names.join(' ');
  const { nodes: nodeStatuses } = await cluster.status();
  const unitStatus = nodeStatuses
    .filter(({ name }) => names.includes(name))
    .flatMap(({ units }) => units)
    .find(({ name, reason }) => [unit, `${unit}.service`].includes(name) && reason !== undefined);
  const reason =
    unitStatus === undefined ? '' : ` (${unitStatus.state}: ${unitStatus.reason ?? ''})`;
  const loggedUnits = await unitsWithLogs(accesses);
  const unitsNote =
    loggedUnits.length === 0
      ? 'no unit has run there'
      : `units with logs: ${loggedUnits.join(' ')}`;
  return new ClusterError('E_FAILED', `no log of ${unit} on ${nodes}${reason}; ${unitsNote}`, {
    details: { units: loggedUnits },
    remedies: loggedUnits
      .slice(0, 1)
      .map((loggedUnit) => formatLogsCommand(cluster, selectedNodes, loggedUnit)),
  });
}

async function unitsWithLogs(accesses: readonly NodeAccess[]): Promise<readonly string[]> {
  const logged = await Promise.all(accesses.map((access) => access.loggedUnits()));
  return [...new Set(logged.flat())].sort();
}

function formatLogsCommand(cluster: Cluster, nodes: readonly string[], unit: string): Remedy {
  const nodeArgs = nodes.map((node) => ` ${node}`).join('');
  return `corral logs${nodeArgs} --unit ${shellQuote(unit)}${nameFlag(cluster.name)}`;
}

async function resolveNodeNames(
  cluster: Cluster,
  names: readonly string[],
  context: Context,
): Promise<string[]> {
  const resolve = async (name: string): Promise<string> => {
    if (name === 'discovery' && cluster.plan.replace?.['discovery-service'] !== undefined)
      return name;
    try {
      return (await findNode(cluster, name)).name;
    } catch (error) {
      throw (await suggestUnitOption(cluster, name, error as Error, context)) ?? error;
    }
  };
  return [...new Set(await Promise.all(names.map(resolve)))];
}

/**
 * If `error` reports an unknown node, and `arg` is really the name of a unit, returns the error with a
 * suggestion to use `--unit`. Returns undefined otherwise.
 */
async function suggestUnitOption(
  cluster: Cluster,
  arg: string,
  error: Error,
  { environment }: Context,
): Promise<ClusterError | undefined> {
  if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_NODE') return undefined;
  const { nodes } = await cluster.status({ units: false });
  const units = await unitsWithLogs(nodes.map((node) => cluster.access(node, environment)));
  const isUnit = units.some((unit) => unit === arg || unit === `${arg}.service`);
  return isUnit ? error.withRemedies([formatLogsCommand(cluster, [], arg)]) : undefined;
}
