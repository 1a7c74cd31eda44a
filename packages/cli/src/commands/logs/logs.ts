// Implements `corral logs`, which merges the logs of the selected nodes by time.
import { existsSync } from 'node:fs';
import { Cluster, UnitLogs, nameFlag } from '@corral/cluster';
import type { LastLines, LogLine, NodeAccess } from '@corral/cluster';
import { ClusterError, errorMessage, formatLogLine, shellQuote, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { colours, printable, show, tell } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import type { CommonOptions } from '../../options/forms.js';
import { showKnown, showNews } from './known-lines.js';
import { LogEvents } from './log-events.js';
import type { EventLine } from './log-events.js';
import {
  clusterAmong,
  duration,
  findNode,
  openCluster,
  severalNodes,
  whole,
} from '../../options/options.js';

export type LogFlags = CommonOptions & {
  readonly follow?: boolean;
  readonly unit: string;
  readonly grep?: string;
  readonly since?: string;
  /** The number of most recent lines, or `all`. Defaults to all lines, or to a few when following on a terminal. */
  readonly tail?: string;
  /** Defaults to true when following on a terminal, so that scripts get only log lines. */
  readonly events?: boolean;
};

type Content = Pick<LogLine, 'text' | 'time'>;

const followPauseMs = 100;
/** The number of earlier lines to show when following on a terminal. */
const followedLines = 20;
const nodeColours = ['cyan', 'yellow', 'green', 'magenta', 'blue', 'red'] as const;

/** Prints the logs. With `--follow`, continues until Ctrl-C (exit code 130) or until the cluster is removed. */
export async function runLogs(
  words: readonly string[],
  given: LogFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const { rest: names, options: flags } = clusterAmong(severalNodes(words), given, context);
  const fits = wantedLines(flags);
  const tail = tailOf(flags, context);
  refuseCount(flags.name, context);
  const cluster = await openCluster(undefined, flags, context);
  const chosen = names.length === 0 ? undefined : await resolveAll(cluster, names, context);
  const logs = new UnitLogs(cluster, {
    unit: flags.unit,
    nodes: chosen,
    since: sinceOf(flags),
    last: tail === Infinity ? undefined : lastOf(tail, flags, fits),
    follow: flags.follow === true,
    environment: context.environment,
  });
  const withEvents = flags.events ?? (flags.follow === true && context.terminal.screen);
  const events = withEvents ? new LogEvents(cluster) : undefined;
  try {
    const print = printer(context, chosen?.length !== 1);
    const isFollowed = flags.follow === true;
    const isTold = flags.quiet !== true;
    const past = (await pastOf(events, flags)).filter(youngerBy(flags));
    const shown = await showKnown({ logs, fits, events: past, tail, isFollowed }, print);
    if (shown.isCut && flags.tail === undefined && isTold) {
      tell(context, 'earlier lines omitted; use --tail all to show them\n');
    }
    const what = `log of ${flags.unit} on ${logs.accesses.map(({ node }) => node).join(' ')}`;
    if (!isFollowed) {
      if (!logs.seen) throw await noLog(cluster, logs.accesses, chosen ?? [], flags.unit);
      if (shown.isNothing && isTold) tell(context, `the ${what} ${whyNothing(flags)}\n`);
      return;
    }
    if (!logs.seen && isTold) tell(context, `no ${what} yet; waiting for it\n`);
    if (isTold && (await cluster.status({ units: false })).state === 'stopped') {
      tell(context, `"${cluster.name}" is stopped; waiting for it to start\n`);
    }
    events?.follow();
    for (;;) {
      await systemClock.sleep(followPauseMs, { signal: context.signal }).catch(() => undefined);
      if (context.signal.aborted) break;
      if (!existsSync(cluster.folder)) {
        tell(context, `the cluster "${cluster.name}" was removed\n`);
        return;
      }
      await showNews({ logs, fits }, events?.more() ?? [], print);
    }
    exit(130);
  } finally {
    logs.close();
    events?.close();
  }
}

/** A daemon of an older version has no events. That is an error only if the user passed `--events`. */
async function pastOf(
  events: LogEvents | undefined,
  flags: LogFlags,
): Promise<readonly EventLine[]> {
  try {
    return (await events?.past()) ?? [];
  } catch (error) {
    if (flags.events === true) throw error;
    return [];
  }
}

/** Returns the number of lines to show. Throws UsageError if `--tail` is invalid. */
function tailOf({ tail, follow, since }: LogFlags, { terminal }: Context): number {
  if (tail === 'all') return Infinity;
  if (tail !== undefined) return whole('--tail', tail);
  return follow === true && since === undefined && terminal.screen ? followedLines : Infinity;
}

/**
 * With the default tail, requests one extra line to detect truncation. Otherwise requests at least
 * one line, to detect an empty log.
 */
function lastOf(tail: number, flags: LogFlags, fits: (line: Content) => boolean): LastLines {
  const count = flags.tail === undefined ? tail + 1 : Math.max(1, tail);
  return { count, fits: flags.grep === undefined ? undefined : fits };
}

/** Catches `-n 10`, which means a line count in journalctl and tail, but a cluster name here. */
function refuseCount(name: string | undefined, { home }: Context): void {
  if (name === undefined || !/^\d+$/.test(name) || Cluster.list(home).includes(name)) return;
  throw new UsageError(
    `-n selects a cluster, and no cluster is named ${name}. To show the last lines, use --tail ${name}`,
  );
}

/** Returns the filter for `--grep` and `--since`. Throws UsageError. */
function wantedLines(flags: LogFlags): (line: Content) => boolean {
  const pattern = readPattern(flags.grep);
  const isYoung = youngerBy(flags);
  return (line) => pattern?.test(line.text) !== false && isYoung(line);
}

/** Returns the filter for `--since`, which accepts lines without a timestamp. Throws UsageError. */
function youngerBy(flags: LogFlags): (line: Content) => boolean {
  const since = sinceOf(flags) ?? '';
  return ({ time }) => time === '' || time >= since;
}

function sinceOf({ since }: LogFlags): string | undefined {
  if (since === undefined) return undefined;
  // Date cannot represent a time arbitrarily far back.
  const time = Math.max(0, systemClock.wallTime() - duration('--since', since));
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

/** Explains why an existing log yielded no lines. */
function whyNothing({ grep, since }: LogFlags): string {
  const asked = [
    ...(grep === undefined ? [] : [`--grep ${grep}`]),
    ...(since === undefined ? [] : [`--since ${since}`]),
  ];
  return asked.length === 0 ? 'is empty' : `has no lines that match ${asked.join(' ')}`;
}

/**
 * Returns a function that prints one line. Log lines are reformatted only on a terminal, because
 * piped output may be parsed.
 */
function printer(context: Context, withName: boolean): (line: LogLine | EventLine) => void {
  const c = colours(context, 'stdout');
  const known: string[] = [];
  return (line) => {
    const { node, text } = line;
    if (context.terminal.screen && 'displayText' in line) {
      show(context, `${c.bold(line.forPeople)}\n`);
      return;
    }
    if (!known.includes(node)) known.push(node);
    const colour = nodeColours[known.indexOf(node) % nodeColours.length] ?? 'cyan';
    const name = withName ? printable(`${c[colour](node)}  `) : '';
    context.streams.stdout(`${name}${context.terminal.screen ? formatLogLine(text) : text}\n`);
  };
}

async function noLog(
  cluster: Cluster,
  accesses: readonly NodeAccess[],
  chosen: readonly string[],
  unit: string,
): Promise<ClusterError> {
  const names = accesses.map(({ node }) => node);
  const nodes = names.join(' ');
  const { nodes: found } = await cluster.status();
  const state = found
    .filter(({ name }) => names.includes(name))
    .flatMap(({ units }) => units)
    .find(({ name, reason }) => [unit, `${unit}.service`].includes(name) && reason !== undefined);
  const why = state === undefined ? '' : ` (${state.state}: ${state.reason ?? ''})`;
  const known = await unitsWithLogs(accesses);
  const there =
    known.length === 0 ? 'no unit has run there' : `units with logs: ${known.join(' ')}`;
  return new ClusterError('E_FAILED', `no log of ${unit} on ${nodes}${why}; ${there}`, {
    details: { units: known },
    remedies: known.slice(0, 1).map((one) => logsOf(cluster, chosen, one)),
  });
}

async function unitsWithLogs(accesses: readonly NodeAccess[]): Promise<readonly string[]> {
  const logged = await Promise.all(accesses.map((access) => access.loggedUnits()));
  return [...new Set(logged.flat())].sort();
}

function logsOf(cluster: Cluster, nodes: readonly string[], unit: string): Remedy {
  const which = nodes.map((node) => ` ${node}`).join('');
  return `corral logs${which} --unit ${shellQuote(unit)}${nameFlag(cluster.name)}`;
}

async function resolveAll(
  cluster: Cluster,
  names: readonly string[],
  context: Context,
): Promise<string[]> {
  const resolve = async (name: string): Promise<string> => {
    try {
      return (await findNode(cluster, name)).name;
    } catch (error) {
      throw (await meantAsUnit(cluster, name, error as Error, context)) ?? error;
    }
  };
  return [...new Set(await Promise.all(names.map(resolve)))];
}

/**
 * If an unknown node name is really a unit name, returns the error with `--unit` as its remedy.
 * Otherwise returns undefined.
 */
async function meantAsUnit(
  cluster: Cluster,
  word: string,
  error: Error,
  { environment }: Context,
): Promise<ClusterError | undefined> {
  if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_NODE') return undefined;
  const { nodes } = await cluster.status({ units: false });
  const units = await unitsWithLogs(nodes.map((node) => cluster.access(node, environment)));
  const isUnit = units.some((unit) => unit === word || unit === `${word}.service`);
  return isUnit ? error.withRemedies([logsOf(cluster, [], word)]) : undefined;
}
