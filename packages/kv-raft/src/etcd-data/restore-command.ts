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

const bumpFlag = 'bump-revision';
const valueFlags = [
  bumpFlag,
  'data-dir',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-token',
  'name',
  'wal-dir',
];
const markCompactedFlag = 'mark-compacted';
const skipHashFlag = 'skip-hash-check';

/** Returns the exit code: 0 on success, 1 on failure, 2 for a usage error. */
export async function runRestore(
  args: readonly string[],
  stderr: (text: string) => void,
): Promise<number> {
  const flagSpecs = new Map(valueFlags.map((name) => [name, { boolean: false }]));
  for (const name of [markCompactedFlag, skipHashFlag]) flagSpecs.set(name, { boolean: true });
  const parsed = parseGoFlags(args, flagSpecs);
  const [path, extraArg] = parsed.ok ? parsed.flags.rest : [];
  if (!parsed.ok || path === undefined || extraArg !== undefined) {
    const reason = parsed.ok
      ? 'specify exactly one snapshot or data directory'
      : goFlagsMessage(parsed.problem);
    const switches = [markCompactedFlag, skipHashFlag].map((name) => `--${name}`);
    const usage = [...valueFlags.map((name) => `--${name} VALUE`), ...switches].join('] [');
    stderr(`${reason}\nusage: etcd2 restore [${usage}] FILE|DIR\n`);
    return 2;
  }
  const { values } = parsed.flags;
  const isEnabled = (flag: string): boolean => parseGoBoolean(values.get(flag) ?? '') === true;
  const bumpText = values.get(bumpFlag) ?? '0';
  const problem = validateBump(bumpText, isEnabled(markCompactedFlag));
  if (problem !== undefined) {
    stderr(`${problem}\n`);
    return 2;
  }
  const flagValue = (flag: string): string | undefined => values.get(flag) || undefined;
  try {
    const name = flagValue('name') ?? 'default';
    const peerUrls = parseUrls(flagValue('initial-advertise-peer-urls') ?? 'http://localhost:2380');
    const cluster =
      flagValue('initial-cluster') ?? peerUrls.map((url) => `${name}=${url}`).join(',');
    await restoreSnapshot({
      path,
      skipsHash: isEnabled(skipHashFlag),
      bumpRevision: Number(bumpText),
      config: {
        name,
        dataDir: flagValue('data-dir') ?? `${name}.etcd`,
        walDir: flagValue('wal-dir'),
        initialCluster: parseInitialCluster(cluster),
        initialClusterToken: flagValue('initial-cluster-token') ?? 'etcd-cluster',
        initialAdvertisePeerUrls: peerUrls,
      },
      clock: systemClock,
      logger: jsonLogger({ clock: systemClock, write: stderr }),
      pid: process.pid,
    });
    return 0;
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    const reason = isMissing ? `open ${path}: no such file or directory` : errorMessage(error);
    stderr(`Error: ${reason}\n`);
    return 1;
  }
}

/**
 * Returns an error message if --bump-revision is invalid. As in etcd, it must be used together with
 * --mark-compacted, because the skipped revisions cannot be read.
 */
function validateBump(text: string, markCompacted: boolean): string | undefined {
  const max = 2 ** 52;
  if (!/^\d+$/.test(text) || Number(text) > max) {
    return `invalid value "${text}" for --${bumpFlag}: must be a number from 0 to ${max}`;
  }
  if (Number(text) > 0 === markCompacted) return undefined;
  return markCompacted
    ? `--${markCompactedFlag} needs --${bumpFlag} N: the number to add to the revision, such as 1000000000`
    : `--${bumpFlag} needs --${markCompactedFlag}: watches from the old cluster are canceled only if ` +
        'the earlier revisions are compacted';
}
