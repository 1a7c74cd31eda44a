// Checks that the text given with `--kill` matches a process of a baseline run.
import { ClusterError } from '@corral/kit';
import type { RecordedRequest } from '@corral/fault-proxy';

/** Whether the request is a write from a process that `--kill` may kill. */
export function isKillableWrite({ sort: type, isKillable }: RecordedRequest): boolean {
  return type === 'write' && isKillable === true;
}

/** Returns the command lines that match `text` and sent a write. Throws ClusterError E_USAGE if none do. */
export function listKillableProcesses(
  requests: readonly RecordedRequest[],
  text: string,
): readonly string[] {
  const listSenders = (selected: readonly RecordedRequest[]): readonly string[] => [
    ...new Set(selected.flatMap(({ process: commandLine }) => commandLine ?? [])),
  ];
  const killable = listSenders(requests.filter(isKillableWrite));
  if (killable.length > 0) return killable;
  const writers = listSenders(requests.filter(({ sort: type }) => type === 'write'));
  throw new ClusterError(
    'E_USAGE',
    `--kill ${text}: no process with this text in its command line sent a write. The test command and test runners are never killed. ` +
      (writers.length === 0
        ? 'No other process sent a write either.'
        : `These processes sent writes:${writers.map((line) => `\n  ${line}`).join('')}`),
  );
}
