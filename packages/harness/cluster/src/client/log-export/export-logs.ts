// Collects the files of `corral logs --export`. The cluster may be broken, so a part that cannot be
// read is reported, and does not prevent the others.
import { errorMessage, tryOrUndefined } from '@corral/kit';
import { sortByTime } from '../../model/events/event-times.js';
import { parseLoggedEvents } from '../../daemon/monitor/logged-events.js';
import type { Environment } from '../../model/runtime/provider.js';
import { ClusterState } from '../../model/state/cluster-state.js';
import { readDashboardAddress } from '../../model/state/dashboard-address.js';
import { stoppedStatus } from '../../model/status/status.js';
import type { Cluster } from '../cluster.js';
import { createClusterRedactor } from '../cluster-secrets.js';
import { readNodeLogs } from './node-logs.js';
import { formatDaemonLine, formatRecord, formatStatus } from './records.js';

type LogExportOptions = {
  readonly home: string;
  readonly environment: Environment;
  readonly signal: AbortSignal;
  /**
   * Appends `data` to the exported file at the relative `path`. Units with nearly the same name may share a
   * file.
   */
  readonly append: (path: string, data: string | Buffer) => void;
};

const fileNameLengthMax = 200;

/**
 * Passes the cluster's status, events and logs to `append`. Returns an error message for each part that could
 * not be read. Errors from `append` are rethrown.
 */
export async function exportLogs(
  cluster: Cluster,
  { home, environment, signal, append }: LogExportOptions,
): Promise<readonly string[]> {
  const errors: string[] = [];
  const addError = (part: string, error: unknown): undefined =>
    void errors.push(`${part}: ${errorMessage(error)}`);
  const tryRead = <T>(part: string, read: Promise<T>): Promise<T | undefined> =>
    read.catch((error: unknown) => addError(part, error));
  const appendLines = (path: string, lines: readonly string[]): void =>
    append(path, lines.map((line) => `${line}\n`).join(''));

  const state = new ClusterState(home, cluster.name);
  const status = await tryRead('the status', cluster.status({ fresh: true }));
  const history = await tryRead('the latest events', cluster.events());
  // Read the tokens only now, because the calls above may have started a daemon, which has new tokens.
  const redactor = createClusterRedactor(state.readPlan(), environment)
    .addSecret(readDashboardAddress(state.dir)?.token ?? '')
    .addSecret(tryOrUndefined(() => state.secret()) ?? '');
  const daemonLines = state.lastDaemonLogLines(Infinity);
  const allEvents = [...parseLoggedEvents(daemonLines), ...(history?.events ?? [])];
  const events = sortByTime([...new Map(allEvents.map((event) => [event.id, event])).values()]);

  if (status !== undefined) appendLines('status.json', [formatStatus(status, redactor)]);
  appendLines(
    'events.jsonl',
    events.map((event) => formatRecord({ time: new Date(event.at), ...event }, redactor)),
  );
  appendLines(
    'daemon.log',
    daemonLines.map((line) => formatDaemonLine(line, redactor)),
  );
  // Export one node at a time, because all logs of a node are held in memory together.
  for (const node of (status ?? stoppedStatus(cluster.plan)).nodes) {
    signal.throwIfAborted();
    const access = cluster.access(node, environment);
    const logs = await tryRead(
      `the logs of ${node.name}`,
      readNodeLogs(access, state.nodeLogs(node.name), (unit, error) =>
        addError(`the log of ${unit} on ${node.name}`, error),
      ),
    );
    for (const [name, data] of logs ?? [])
      append(`nodes/${node.name}/${toFileName(name)}`, redactor.redactBytes(data));
  }
  if (errors.length > 0)
    appendLines(
      'errors.txt',
      errors.map((text) => redactor.redact(text)),
    );
  return errors;
}

/**
 * Returns a safe name for a unit's log file. Unit names may contain `:` and `\`, which CI services reject in
 * artifacts.
 */
function toFileName(unit: string): string {
  return `${unit.replace(/[^\w@.-]/g, '_').slice(0, fileNameLengthMax)}.log`;
}
