// Implements the `etcd2 backup` subcommand. `etcdctl backup` finds the `etcd2` program and runs
// this subcommand, because only this package knows the on-disk format.
import {
  errorMessage,
  goFlagsMessage,
  jsonLogger,
  parseGoFlags,
  randomPrng,
  systemClock,
} from '@corral/kit';
import { backUp } from './backup.js';

const flagNames = ['data-dir', 'wal-dir', 'backup-dir', 'backup-wal-dir'];

/** Returns the exit code: 0 on success, 1 on failure, 2 for a usage error. */
export async function runBackup(
  args: readonly string[],
  stderr: (text: string) => void,
): Promise<number> {
  const flagSpecs = new Map(flagNames.map((name) => [name, { boolean: false }]));
  flagSpecs.set('salvage', { boolean: true });
  const parsed = parseGoFlags(args, flagSpecs);
  const [extraArg] = parsed.ok ? parsed.flags.rest : [];
  if (!parsed.ok || extraArg !== undefined) {
    const reason = parsed.ok
      ? `unexpected argument ${extraArg ?? ''}`
      : goFlagsMessage(parsed.problem);
    stderr(
      `${reason}\nusage: etcd2 backup ${flagNames.map((name) => `--${name} DIR`).join(' ')} [--salvage]\n`,
    );
    return 2;
  }
  const flagValue = (name: string): string | undefined =>
    parsed.flags.values.get(name) || undefined;
  const logger = jsonLogger({ clock: systemClock, write: stderr });
  const [dataDir, backupDir] = [flagValue('data-dir'), flagValue('backup-dir')];
  if (dataDir === undefined || backupDir === undefined) {
    const missing = dataDir === undefined ? '--data-dir' : '--backup-dir';
    stderr(`cannot back up: ${missing} is required\n`);
    return 1;
  }
  try {
    await backUp({
      from: { dataDir, walDir: flagValue('wal-dir') },
      to: { dataDir: backupDir, walDir: flagValue('backup-wal-dir') },
      salvage: flagValue('salvage') === 'true',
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
