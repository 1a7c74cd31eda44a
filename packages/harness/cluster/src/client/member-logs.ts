// Reads the logs of the members and proxies of a cluster, and finds the crashes in them. The status
// cannot show a crash, because systemd restarts the process.
import type { Environment } from '../model/runtime/provider.js';
import { storeUnit } from '../model/store-settings/store-unit.js';
import type { LogLine } from '../nodes/access/log-lines.js';
import { UnitLogs } from './unit-logs.js';

type Crash = {
  readonly node: string;
  /** How the process ended, such as `code=exited, status=1/FAILURE`. */
  readonly exit: string;
  /** The last lines that the node logged before the exit. */
  readonly lastLines: readonly string[];
  /** The error that the process logged before it exited, if it logged one. */
  readonly cause?: string | undefined;
};

/**
 * Matches the line that both runtimes log when a unit's process exits without a stop request. A kill fault
 * ends the whole node, and causes no such line.
 */
const exitPattern = /\.service: Main process exited, (code=\w+, status=[\w/]+)/;
/**
 * Matches the line that both runtimes log for a clean exit. If a stop was requested, the next line that
 * matches `unitStatePattern` says "Stopped".
 */
const cleanExitPattern = /\.service: Deactivated successfully/;
const unitStatePattern = /(Stopped|Starting|Started) etcd2\.service|Scheduled restart job/;
const lastLineCount = 8;
/** Matches a logged error, an uncaught error of Node, and a panic of a real etcd. */
const causePattern =
  /(?<="level":"(?:error|fatal|panic)".*?"msg":")(?:[^"\\]|\\.){1,400}|\b(?:\w*Error|panic): .{1,400}/;
/** Enough lines for a stack trace. */
const causeLineCount = 40;

/** Returns the lines that etcd has logged on all nodes. `since` is an ISO 8601 time, and excludes older lines. */
export async function readMemberLogs(
  cluster: ConstructorParameters<typeof UnitLogs>[0],
  environment: Environment,
  since?: string,
): Promise<readonly LogLine[]> {
  const logs = new UnitLogs(cluster, { unit: storeUnit, since, follow: false, environment });
  try {
    const lines = [...(await logs.more()), ...logs.remainder()];
    return lines.filter(({ time }) => since === undefined || time >= since);
  } finally {
    logs.close();
  }
}

export function findCrashes(lines: readonly LogLine[]): readonly Crash[] {
  return lines.flatMap(({ node, text }, index) => {
    const isUnrequestedCleanExit = cleanExitPattern.test(text) && !isFollowedByStop(lines, index);
    const exit = isUnrequestedCleanExit ? 'code=exited, status=0' : exitPattern.exec(text)?.[1];
    if (exit === undefined) return [];
    const earlierLines = lines.slice(0, index).filter((line) => line.node === node);
    // SIGKILL comes from outside, so no logged error explains it.
    const cause = exit.endsWith('/KILL') ? undefined : findCause(earlierLines);
    return {
      node,
      exit,
      cause,
      lastLines: earlierLines.slice(-lastLineCount).map((line) => line.text),
    };
  });
}

function isFollowedByStop(lines: readonly LogLine[], index: number): boolean {
  const next = lines
    .slice(index + 1)
    .find(({ node, text }) => node === lines[index]?.node && unitStatePattern.test(text));
  return unitStatePattern.exec(next?.text ?? '')?.[1] === 'Stopped';
}

/** Returns the last error in a node's `lines`, but none of an earlier process. */
function findCause(lines: readonly LogLine[]): string | undefined {
  return lines
    .slice(lines.findLastIndex(({ text }) => unitStatePattern.test(text)) + 1)
    .slice(-causeLineCount)
    .flatMap(({ text }) => causePattern.exec(text)?.[0] ?? [])
    .at(-1);
}
