// The commands that use the reboot lock. Each returns its exit code.
import { errorMessage, escapeControls, shellQuote } from '@corral/kit';
import type { LockStatus } from '../reboot-lock.js';
import type { CommandContext } from './context.js';

const unlockHintAfterMs = 30 * 60_000;
const shutdownGraceMs = 1_000;

/** Each command's error message prefix, used when it fails to read or change the lock. */
export const errorPrefixes: Readonly<Record<string, string>> = {
  lock: 'Error locking',
  reboot: 'Error locking',
  unlock: 'Error unlocking',
  'set-max': 'Error setting value',
  status: 'Error getting value',
  'send-need-reboot': 'Error announcing the reboot',
};

export async function status(context: CommandContext): Promise<number> {
  const { lock, signal, stdout, stderr } = context;
  const { available, max, holders, problem } = await lock.status({ signal });
  stdout(`Available: ${available}\nMax: ${max}\n`);
  const ids = holders.map(({ id }) => `${escapeControls(id)}\n`);
  if (ids.length > 0) stdout(`\nMACHINE ID\n${ids.join('')}`);
  // Print the holders' metadata to stderr, because scripts read one ID per line from stdout.
  for (const holder of holders) stderr(formatHolderMetadata(holder, context));
  if (problem === undefined) return 0;
  stderr(`${problem}\n`);
  return 1;
}

function formatHolderMetadata(
  { id, note: metadata }: LockStatus['holders'][number],
  { clock, group }: Pick<CommandContext, 'clock' | 'group'>,
): string {
  if (metadata === undefined) return '';
  const ageMs = Math.max(0, clock.wallTime() - metadata.since);
  const minutes = Math.floor(ageMs / 60_000);
  const age = minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h`;
  const groupFlag = group === '' ? '' : ` -group ${shellQuote(group)}`;
  const unlockHint = `. If it does not come back: locksmithctl${groupFlag} unlock ${shellQuote(id)}`;
  const line = `${id} has held the lock for ${age}: ${metadata.reason}${ageMs < unlockHintAfterMs ? '' : unlockHint}`;
  return `${escapeControls(line)}\n`;
}

export async function lock(context: CommandContext): Promise<number> {
  const id = resolveMachineId(context);
  if (id === undefined) return 1;
  return (await acquire(id, 'locksmithctl lock', context)) === undefined ? 1 : 0;
}

export async function unlock(context: CommandContext): Promise<number> {
  const id = resolveMachineId(context);
  if (id === undefined) return 1;
  if (await context.lock.unlock(id, { signal: context.signal })) return 0;
  context.stderr('Error unlocking: holder does not exist\n');
  return 1;
}

export async function setMax({
  lock,
  signal,
  args,
  stdout,
  stderr,
}: CommandContext): Promise<number> {
  const [text = ''] = args;
  if (args.length !== 1) {
    stderr('New maximum value must be set.\n');
    return 1;
  }
  const max = /^\+?\d+$/.test(text) ? Number(text) : NaN;
  if (!Number.isSafeInteger(max)) {
    stderr(`Invalid maximum value: ${text}\n`);
    return 1;
  }
  const previousMax = await lock.setMax(max, { signal });
  stdout(`Old-Max: ${previousMax}\nMax: ${max}\n`);
  return 0;
}

export async function reboot(context: CommandContext): Promise<number> {
  const { isRoot, signal, stderr, runProgram } = context;
  if (!isRoot) {
    stderr('Must be root to initiate reboot.\n');
    return 1;
  }
  const id = resolveMachineId(context);
  if (id === undefined) return 1;
  const outcome = await acquire(id, 'locksmithctl reboot', context);
  if (outcome === undefined) return 1;
  const wasInterrupted = signal.aborted;
  const problem = wasInterrupted
    ? 'interrupted'
    : await runProgram(['systemctl', 'reboot']).then(
        (code) => (code === 0 ? undefined : `systemctl reboot exited with ${code}`),
        errorMessage,
      );
  if (problem === undefined) return 0;
  stderr(`Error rebooting: ${problem}\n`);
  // Keep the lock if this machine held it before this command, because the program that acquired it may
  // still need it.
  if (outcome === 'held') return 1;
  // Wait briefly for a signal before releasing the lock. systemctl may have failed only because the
  // shutdown killed it before signaling this process.
  await context.clock.sleep(shutdownGraceMs, { signal }).catch(() => undefined);
  if (signal.aborted && !wasInterrupted) {
    stderr('This machine may be shutting down, so it still holds the lock.\n');
    return 1;
  }
  const [unlockResult] = await Promise.allSettled([context.lock.unlock(id)]);
  stderr(
    unlockResult.status === 'fulfilled'
      ? 'The lock was released.\n'
      : `This machine still holds the lock: ${errorMessage(unlockResult.reason)}\n`,
  );
  return 1;
}

/** Acquires the lock for machine `id`. If no slot is free, prints an error and returns undefined. */
async function acquire(
  id: string,
  reason: string,
  { lock, signal, stderr }: CommandContext,
): Promise<'taken' | 'held' | undefined> {
  const result = await lock.lock(id, reason, { signal });
  if (result.kind === 'full') {
    stderr(`Error locking: semaphore is at ${result.available}\n`);
    return undefined;
  }
  if (result.kind === 'held') stderr(`${escapeControls(id)} already holds the lock.\n`);
  return result.kind;
}

/**
 * Returns the machine ID from the arguments, or else this machine's. Prints an error and returns
 * undefined if there is none.
 */
function resolveMachineId({ args, machineId, stderr }: CommandContext): string | undefined {
  const id = args[0] ?? machineId() ?? '';
  if (id !== '') return id;
  stderr(args.length > 0 ? 'The machine-id is empty\n' : 'Cannot read machine-id\n');
  return undefined;
}
