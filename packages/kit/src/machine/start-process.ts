// Starts a program, reports how it ended, and terminates it if the caller aborts.
import { spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { systemClock } from '../seams/clock.js';
import type { Timer } from '../seams/clock.js';
import { normalizeSpawnError } from './spawn-error.js';

type StdioOption = 'pipe' | 'ignore' | number;
type Piped<Option, Stream> = Option extends 'pipe' ? Stream : null;

type ProcessOptions<Stdio> = {
  readonly stdio: Stdio;
  readonly cwd?: string | undefined;
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Without `group`, an abort sends SIGTERM to the program, and rejects `exited` at once. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Gives the program a process group of its own, so that Ctrl-C reaches only this process. An abort sends
   * SIGTERM to the group, and SIGKILL after `graceMs` or when the program has ended. Without an abort, the
   * program's background processes keep running.
   */
  readonly group?: { readonly graceMs?: number };
};

type ProcessExit = {
  /** Null if a signal killed the program. */
  readonly code: number | null;
  /** The exit code, or 128 plus the signal's number, as in a shell. */
  readonly status: number;
};

/** `exited` resolves once the program has exited and its pipes have closed. It rejects if the program cannot start. */
export function startProcess<
  In extends StdioOption,
  Out extends StdioOption,
  Err extends StdioOption,
>(
  [program = '', ...args]: readonly string[],
  { stdio, cwd, env, signal, group }: ProcessOptions<[In, Out, Err]>,
) {
  const child = spawn(program, args, {
    stdio,
    cwd,
    env,
    ...(group === undefined ? { signal } : { detached: true }),
  }) as ChildProcessByStdio<Piped<In, Writable>, Piped<Out, Readable>, Piped<Err, Readable>>;
  const exited = new Promise<ProcessExit>((resolve, reject) => {
    child.once('error', (error) => reject(normalizeSpawnError(error, { cwd, env })));
    child.once('close', (code, killer) =>
      resolve({ code, status: killer === null ? (code ?? 0) : 128 + constants.signals[killer] }),
    );
  });
  const { pid } = child;
  if (group === undefined || signal === undefined || pid === undefined) return { child, exited };
  // Signalling fails if the whole group has already exited.
  const signalGroup = (name: NodeJS.Signals): void =>
    void tryOrUndefined(() => process.kill(-pid, name));
  let killTimer: Timer | undefined;
  const terminate = (): void => {
    signalGroup('SIGTERM');
    killTimer = systemClock.setTimer(group.graceMs ?? 0, () => signalGroup('SIGKILL'));
  };
  if (signal.aborted) terminate();
  else signal.addEventListener('abort', terminate, { once: true });
  child.once('close', () => {
    signal.removeEventListener('abort', terminate);
    killTimer?.cancel();
    if (signal.aborted) signalGroup('SIGKILL');
  });
  return { child, exited };
}
