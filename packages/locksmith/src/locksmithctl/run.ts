// Runs one locksmithctl command. Messages and exit codes match locksmith 0.6.
import { errorMessage } from '@corral/kit';
import { connect, connectionProblem } from '../connect.js';
import { LocksmithError } from '../errors.js';
import { RebootLock } from '../reboot-lock.js';
import { saveStatus } from '../status-file.js';
import { idleUpdate } from '../update-status.js';
import { readCommandLine } from './command-line.js';
import type { Reading } from './command-line.js';
import { failures, lock, reboot, setMax, status, unlock } from './commands.js';
import type { Context, Io } from './context.js';

const runs: Readonly<Record<string, (context: Context) => Promise<number>>> = {
  lock,
  reboot,
  'set-max': setMax,
  status,
  unlock,
};

/** Runs a command line and returns its exit code. Never rejects. */
export async function runLocksmithctl(args: readonly string[], io: Io): Promise<number> {
  const line = readCommandLine(args, io.environment);
  if (line.kind === 'exit') {
    io.stdout(line.stdout);
    io.stderr(line.stderr);
    return line.code;
  }
  try {
    return await runCommand(line, io);
  } catch (error) {
    if (io.signal.aborted) return 130;
    io.stderr(`${problemOf(error, line.command)}\n`);
    return 1;
  }
}

async function runCommand(
  { command, words, options }: Extract<Reading, { readonly kind: 'run' }>,
  io: Io,
): Promise<number> {
  const run = runs[command];
  if (run === undefined) {
    saveStatus(io.statusFile, { ...idleUpdate, operation: 'UPDATE_STATUS_UPDATED_NEED_REBOOT' });
    return 0;
  }
  const group = options.get('group') ?? '';
  const etcd = connect(options, io);
  try {
    return await run({ ...io, words, group, lock: new RebootLock({ ...io, etcd, group }) });
  } finally {
    etcd.close();
  }
}

function problemOf(error: unknown, command: string): string {
  const connection = connectionProblem(error);
  if (connection !== undefined) return `Error initializing etcd client: ${connection}`;
  // This message is already a complete sentence, so it needs no prefix.
  if (error instanceof LocksmithError && error.code === 'E_LOCK_VALUE') return error.message;
  return `${failures[command] ?? 'Error'}: ${errorMessage(error)}`;
}
