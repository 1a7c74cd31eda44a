// Finds out from its log why an etcd has exited. Understands Corral's etcd and a real one. Does no I/O.
import { tryOrUndefined } from '@corral/kit';
import type { NodeDamage } from './status.js';

/** Marks the start of a run in the log: both Corral's etcd and a real etcd log their environment first. */
const startPattern = /recognized and used environment variable/;
const fatalTextPattern = /^(?:\S+ \S+ C \| |\S+ \S+ E \| etcdmain: |panic: |(?=flag provided))(.*)/;
const dataDirPattern = /ETCD_DATA_DIR(?:=|","variable-value":")([^"\s]+)/;
const lostDataPattern =
  /ENOENT.*member\/wal'|contains no log segment|member is missing, but|previously registered|already been bootstrapped|tocommit\(\d+\) is out/;
/** Matches a failed attempt to join the cluster. Only a member without a Raft log makes such an attempt. */
const failedJoinPattern = /error validating peerURLs|cannot fetch cluster info/;
const corruptDataPattern =
  /is damaged|may be lost|acknowledged are gone|no valid snapshot|crc mismatch|\bwal(pb)?: |\bsnap: |(read|open) WAL|from snapshot|database snapshot|invalid database|open (backend|database)|checksum error/i;
const accessPattern = /permission denied|already locked|no space left|read-only file system/i;

/**
 * Returns why etcd exited according to the log `lines`, or undefined if its last run did not end with an
 * error. `dataDir` is where the member is known to have had its data.
 */
export function findExitCause(lines: readonly string[], dataDir?: string): NodeDamage | undefined {
  const lastRun = lines.slice(lines.findLastIndex((line) => startPattern.test(line)) + 1);
  const message = lastRun
    .map((line, index) => parseFatalMessage(line, index === lastRun.length - 1))
    .find((text) => text !== undefined);
  if (message === undefined) return undefined;
  const usedDir = lines.map((line) => dataDirPattern.exec(line)?.[1]).findLast(Boolean);
  // Compare only the end of the path, because etcd on a process node logs the full path on the host.
  const hasMoved = dataDir !== undefined && usedDir?.endsWith(dataDir) === false;
  if (hasMoved && (lostDataPattern.test(message) || failedJoinPattern.test(message)))
    return { kind: 'start', cause: `it has no log, because ETCD_DATA_DIR is no longer ${dataDir}` };
  if (lostDataPattern.test(message))
    return { kind: 'data', cause: 'its data directory has lost the log of its member' };
  // Remove the dump of the member list that a real etcd includes in the message.
  const joinProblem = failedJoinPattern.test(message) && message.replace(/ \{.*\}/, '');
  if (joinProblem) return { kind: 'data', cause: `it has no log, and cannot join: ${joinProblem}` };
  const isCorrupt = corruptDataPattern.test(message) && !accessPattern.test(message);
  // Keep only the first sentence. The rest of the message is advice that applies to a real machine.
  const [cause = message] = message.split(/\. (?=[A-Z])/);
  return { kind: isCorrupt ? 'data' : 'start', cause };
}

/**
 * Returns the message of a log line that reports a fatal error. Corral's etcd has no log level `fatal`, so an
 * `error` in the last line counts too.
 */
function parseFatalMessage(line: string, isLast: boolean): string | undefined {
  if (!line.startsWith('{')) return fatalTextPattern.exec(line)?.[1];
  const entry = tryOrUndefined(() => JSON.parse(line) as Readonly<Record<string, unknown>>);
  const { level, msg, error } = entry ?? {};
  if (level !== 'fatal' && level !== 'panic' && !(isLast && level === 'error')) return undefined;
  // Drop the message "discovery failed", because a real etcd logs it for any failed start.
  const parts = [msg === 'discovery failed' ? undefined : msg, error];
  return parts.filter((part) => typeof part === 'string').join(': ');
}
