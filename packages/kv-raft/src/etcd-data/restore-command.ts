// The `etcd2 restore` command, which `etcdctl snapshot restore` runs. It takes the same flags as
// the original.
import {
  errorMessage,
  goFlagsMessage,
  jsonLogger,
  parseGoBoolean,
  parseGoFlags,
  systemClock,
  systemErrorCode,
} from '@corral/kit';
import { parseInitialCluster, parseUrls } from '@corral/server-kit';
import { restoreSnapshot } from './restore.js';

const bump = 'bump-revision';
const names = [
  bump,
  'data-dir',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-token',
  'name',
  'wal-dir',
];
const compacted = 'mark-compacted';
const skipHash = 'skip-hash-check';

/** Returns the exit code: 0 on success, 1 if the restore failed, 2 for a usage error. */
export async function runRestore(
  words: readonly string[],
  stderr: (text: string) => void,
): Promise<number> {
  const known = new Map(names.map((name) => [name, { boolean: false }]));
  for (const name of [compacted, skipHash]) known.set(name, { boolean: true });
  const read = parseGoFlags(words, known);
  const [path, extra] = read.ok ? read.flags.rest : [];
  if (!read.ok || path === undefined || extra !== undefined) {
    const why = read.ok
      ? 'specify exactly one snapshot or data directory'
      : goFlagsMessage(read.problem);
    const switches = [compacted, skipHash].map((name) => `--${name}`);
    const usage = [...names.map((name) => `--${name} VALUE`), ...switches].join('] [');
    stderr(`${why}\nusage: etcd2 restore [${usage}] FILE|DIR\n`);
    return 2;
  }
  const { values } = read.flags;
  const isOn = (flag: string): boolean => parseGoBoolean(values.get(flag) ?? '') === true;
  const bumpBy = values.get(bump) ?? '0';
  const problem = problemOfBump(bumpBy, isOn(compacted));
  if (problem !== undefined) {
    stderr(`${problem}\n`);
    return 2;
  }
  const value = (flag: string): string | undefined => values.get(flag) || undefined;
  try {
    const name = value('name') ?? 'default';
    const peerUrls = parseUrls(value('initial-advertise-peer-urls') ?? 'http://localhost:2380');
    const cluster = value('initial-cluster') ?? peerUrls.map((url) => `${name}=${url}`).join(',');
    await restoreSnapshot({
      path,
      skipsHash: isOn(skipHash),
      bumpRevision: Number(bumpBy),
      config: {
        name,
        dataDir: value('data-dir') ?? `${name}.etcd`,
        walDir: value('wal-dir'),
        initialCluster: parseInitialCluster(cluster),
        initialClusterToken: value('initial-cluster-token') ?? 'etcd-cluster',
        initialAdvertisePeerUrls: peerUrls,
      },
      clock: systemClock,
      logger: jsonLogger({ clock: systemClock, write: stderr }),
      pid: process.pid,
    });
    return 0;
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    const why = isMissing ? `open ${path}: no such file or directory` : errorMessage(error);
    stderr(`Error: ${why}\n`);
    return 1;
  }
}

/**
 * As in etcd, --bump-revision and --mark-compacted must be used together, because the skipped
 * revisions cannot be read.
 */
function problemOfBump(text: string, isCompacted: boolean): string | undefined {
  const most = 2 ** 52;
  if (!/^\d+$/.test(text) || Number(text) > most) {
    return `invalid value "${text}" for --${bump}: must be a number from 0 to ${most}`;
  }
  if (Number(text) > 0 === isCompacted) return undefined;
  return isCompacted
    ? `--${compacted} needs --${bump} N: the number to add to the revision, such as 1000000000`
    : `--${bump} needs --${compacted}: watches from the old cluster are canceled only if ` +
        'the earlier revisions are compacted';
}
