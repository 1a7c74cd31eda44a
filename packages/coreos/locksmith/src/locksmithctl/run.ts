// Runs one locksmithctl command. Messages and exit codes match locksmith 0.6.
import { errorMessage, stackSuffix } from '@corral/kit';
import { connect, describeConnectionError } from '../connect.js';
import { LocksmithError } from '../errors.js';
import { RebootLock } from '../reboot-lock.js';
import { saveStatus } from '../status-file.js';
import { idleUpdateStatus } from '../update-status.js';
import { readCommandLine } from './command-line.js';
import type { ParsedCommandLine } from './command-line.js';
import { errorPrefixes, lock, reboot, setMax, status, unlock } from './commands.js';
import type { CommandContext, Io } from './context.js';

const handlers: Readonly<Record<string, (context: CommandContext) => Promise<number>>> = {
  lock,
  reboot,
  'set-max': setMax,
  status,
  unlock,
};

/** Runs a command line and returns its exit code. Never rejects. */
export async function runLocksmithctl(args: readonly string[], io: Io): Promise<number> {
  const commandLine = readCommandLine(args, io.environment);
  if (commandLine.kind === 'exit') {
    io.stdout(commandLine.stdout);
    io.stderr(commandLine.stderr);
    return commandLine.code;
  }
  try {
    return await runCommand(commandLine, io);
  } catch (error) {
    if (io.signal.aborted) return 130;
    io.stderr(`${formatError(error, commandLine.command)}${stackSuffix(error)}\n`);
    return 1;
  }
}

async function runCommand(
  { command, args, options }: Extract<ParsedCommandLine, { readonly kind: 'run' }>,
  io: Io,
): Promise<number> {
  const handler = handlers[command];
  if (handler === undefined) {
    saveStatus(io.statusFile, {
      ...idleUpdateStatus,
      operation: 'UPDATE_STATUS_UPDATED_NEED_REBOOT',
    });
    return 0;
  }
  const group = options.get('group') ?? '';
  const etcd = connect(options, io);
  try {
    return await handler({ ...io, args, group, lock: new RebootLock({ ...io, etcd, group }) });
  } finally {
    etcd.close();
  }
}

function formatError(error: unknown, command: string): string {
  const connectionError = describeConnectionError(error);
  if (connectionError !== undefined) return `Error initializing etcd client: ${connectionError}`;
  // This message is already a complete sentence, so it needs no prefix.
  if (error instanceof LocksmithError && error.code === 'E_LOCK_VALUE') return error.message;
  return `${errorPrefixes[command] ?? 'Error'}: ${errorMessage(error)}`;
}
