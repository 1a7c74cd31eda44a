// Reads the logs of the members and proxies of a cluster, and finds the crashes in them. The status
// cannot show a crash, because systemd restarts the process.
import type { Environment } from '../model/runtime/provider.js';
import { storeUnit } from '../model/store-settings/store-unit.js';
import type { LogLine } from '../nodes/access/log-lines.js';
import { UnitLogs } from './unit-logs.js';

export type Crash = {
  readonly node: string;
  /** How the process ended, such as `code=exited, status=1/FAILURE`. */
  readonly exit: string;
  /** The last lines that the node logged before the exit. */
  readonly lastLines: readonly string[];
};

/** Both runtimes log this for an exit that they did not request. A kill fault ends the whole node, and logs nothing. */
const exitPattern = /\.service: Main process exited, (code=\w+, status=[\w/]+)/;
const lastLineCount = 8;

/** `since` is an ISO 8601 time. */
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
    const [, exit] = exitPattern.exec(text) ?? [];
    if (exit === undefined) return [];
    const earlierLines = lines.slice(0, index).filter((line) => line.node === node);
    return { node, exit, lastLines: earlierLines.slice(-lastLineCount).map((line) => line.text) };
  });
}
