// Quotes the logs of the user's services, to show which of them has broken, and why.
import { summarizeError } from '@corral/check/service';
import type { ServiceLayout } from '@corral/check/service';
import { escapeControls, systemClock, truncateAtWord } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { HostCluster } from './service-cluster.js';

/** A crash may end with the dump of a large object. */
const exitLogLines = 500;
const quotedLinesMax = 5;
const errorLengthMax = 200;
/** Only chooses the lines to quote. No verdict may depend on it. */
const errorPattern = /error|exception|fatal|panic|fail|refused/i;
const systemdPattern = /^\S+ systemd\[1\]: /;
/** The time, and the program with its process ID. */
const prefixPattern = /^\S+ \S+: /;

/** Returns the code of the unit's last exit, and the end of its log. */
export async function readLastExit(
  cluster: HostCluster,
  environment: Environment,
  node: string,
  unit: string,
): Promise<{ readonly code: number; readonly log: string }> {
  const lines = await (await accessNode(cluster, environment, node)).lastLines(unit, exitLogLines);
  const status = lines.findLast((line) =>
    /Main process exited|Deactivated successfully/.test(line),
  );
  const code = Number(/status=(\d+)/.exec(status ?? '')?.[1] ?? 0);
  const log = escapeControls(summarizeError(toMessages(lines).slice(-quotedLinesMax).join('\n')));
  return { code, log };
}

/** Returns the last error that each service has logged since `since`, the newest first. */
export async function listLoggedErrors(
  cluster: HostCluster,
  environment: Environment,
  { services }: ServiceLayout,
  since: number,
): Promise<readonly string[]> {
  const from = new Date(systemClock.wallTime() - (systemClock.now() - since)).toISOString();
  const searches = services.map(async ({ unit, nodes }) => {
    const errors = nodes.map(async (node) => {
      const access = await accessNode(cluster, environment, node);
      const log = access.log({ unit, since: from, follow: false });
      const lines = await log.more().finally(() => log.close());
      return lines
        .filter(({ time }) => time >= from)
        .flatMap(({ time, text: line }) => toMessages([line]).map((text) => ({ node, time, text })))
        .filter(({ text }) => errorPattern.test(text))
        .slice(-1);
    });
    return newestFirst((await Promise.all(errors)).flat()).slice(0, 1);
  });
  return newestFirst((await Promise.all(searches)).flat()).map(
    ({ node, text }) =>
      `${node} logged: ${escapeControls(truncateAtWord(text.trim(), errorLengthMax))}`,
  );
}

export async function accessNode(cluster: HostCluster, environment: Environment, node: string) {
  return cluster.access(await cluster.resolve(node, { units: false }), environment);
}

function newestFirst<T extends { readonly time: string }>(lines: readonly T[]): readonly T[] {
  return lines.toSorted((a, b) => b.time.localeCompare(a.time));
}

/** Returns what the unit's own programs have printed, without the indented lines of stack traces and dumps. */
function toMessages(lines: readonly string[]): readonly string[] {
  return lines
    .filter((line) => !systemdPattern.test(line))
    .map((line) => line.replace(prefixPattern, ''))
    .filter((text) => /^\S/.test(text) && /\p{L}/u.test(text));
}
