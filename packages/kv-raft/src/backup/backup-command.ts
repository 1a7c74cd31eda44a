// The `etcd2 backup` command, which `etcdctl backup` runs. It lives here because only this package
// knows the on-disk format. etcdctl finds the command by its program name.
import {
  errorMessage,
  goFlagsMessage,
  jsonLogger,
  parseGoFlags,
  randomPrng,
  systemClock,
} from '@corral/kit';
import { backUp } from './backup.js';

const names = ['data-dir', 'wal-dir', 'backup-dir', 'backup-wal-dir'];

/** Returns the exit code: 0 on success, 1 if the backup failed, 2 for a usage error. */
export async function runBackup(
  words: readonly string[],
  stderr: (text: string) => void,
): Promise<number> {
  const known = new Map(names.map((name) => [name, { boolean: false }]));
  const read = parseGoFlags(words, known);
  const [extra] = read.ok ? read.flags.rest : [];
  if (!read.ok || extra !== undefined) {
    const why = read.ok ? `unexpected argument ${extra ?? ''}` : goFlagsMessage(read.problem);
    stderr(`${why}\nusage: etcd2 backup ${names.map((name) => `--${name} DIR`).join(' ')}\n`);
    return 2;
  }
  const value = (name: string): string | undefined => read.flags.values.get(name) || undefined;
  const logger = jsonLogger({ clock: systemClock, write: stderr });
  const [dataDir, backupDir] = [value('data-dir'), value('backup-dir')];
  if (dataDir === undefined || backupDir === undefined) {
    const missing = dataDir === undefined ? '--data-dir' : '--backup-dir';
    stderr(`cannot back up: ${missing} is required\n`);
    return 1;
  }
  try {
    await backUp({
      from: { dataDir, walDir: value('wal-dir') },
      to: { dataDir: backupDir, walDir: value('backup-wal-dir') },
      clock: systemClock,
      prng: randomPrng(),
      logger,
      pid: process.pid,
    });
    return 0;
  } catch (error) {
    stderr(`${errorMessage(error)}\n`);
    return 1;
  }
}
