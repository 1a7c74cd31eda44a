// Handles external interruptions: Ctrl-C and other signals, a closed terminal, and a closed pipe.
// The first interruption aborts the command, which then removes what it created and heals its
// faults.
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { readProcessArgs, systemErrorCode } from '@corral/kit';

import type { InterruptNotice } from './context.js';

type SignalListener = (signal: NodeJS.Signals) => void;
type MaybeTerminal = { readonly isTTY?: boolean };

type InterruptCause = 'SIGTERM' | 'SIGHUP' | 'stdout closed' | 'stderr closed';

type InterruptHandlerOptions = {
  readonly process: NodeJS.Process;
  /** True if the process was started to outlive its terminal, as with nohup. */
  readonly ignoresHangUp: boolean;
};

export class InterruptHandler {
  readonly #process: NodeJS.Process;
  readonly #ignoresHangUp: boolean;
  readonly #abortController = new AbortController();
  /** One listener for each child process that currently owns the terminal. */
  readonly #childListeners = new Set<SignalListener>();
  /** What interrupted the command. Undefined if it was Ctrl-C, or if there has been no interruption. */
  #cause: InterruptCause | undefined;
  #notice: InterruptNotice | undefined;
  /**
   * Whether a repeated signal has already been ignored. Under npm, one Ctrl-C arrives twice: the terminal
   * delivers it, and npm forwards it too.
   */
  #hasIgnoredDuplicate = false;
  #ignoresClosedPipes = false;

  constructor({ process, ignoresHangUp }: InterruptHandlerOptions) {
    this.#process = process;
    this.#ignoresHangUp = ignoresHangUp;
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => this.#onSignal(signal));
    }
    const { stdin, stdout, stderr } = process;
    for (const stream of [stdin, stdout, stderr]) {
      stream.on('error', (error: Error) => this.#onStreamError(stream, error));
    }
    closeLostTerminalsOnExit(process);
  }

  get signal(): AbortSignal {
    return this.#abortController.signal;
  }

  /** Whether the command has announced something that it must undo if it is interrupted. */
  get hasCleanup(): boolean {
    return this.#notice !== undefined;
  }

  readonly setNotice = (notice: InterruptNotice | undefined): void => {
    this.#notice = notice;
  };

  /** Aborts the command as Ctrl-C does. */
  readonly interrupt = (): void => {
    this.#abort(undefined);
  };

  readonly ignoreClosedPipes = (): void => {
    this.#ignoresClosedPipes = true;
  };

  /** Forwards signals to a child process that owns the terminal, until the returned function is called. */
  readonly forwardSignals = (listener: SignalListener): (() => void) => {
    if (this.#childListeners.size === 0) this.#process.on('SIGQUIT', this.#forwardSignal);
    this.#childListeners.add(listener);
    return () => {
      this.#childListeners.delete(listener);
      if (this.#childListeners.size === 0) this.#process.off('SIGQUIT', this.#forwardSignal);
    };
  };

  /**
   * Sets the exit code. If the command was interrupted, mimics the default effect of the cause, for
   * example by raising SIGTERM again.
   */
  finish(exitCode: number): void {
    const cause = this.#cause;
    this.#process.exitCode = exitCode;
    if (cause === 'SIGTERM' || cause === 'SIGHUP') {
      this.#process.removeAllListeners(cause);
      this.#process.kill(this.#process.pid, cause);
    } else if (exitCode === 130 && cause === 'stdout closed') this.#process.exitCode = 0;
    // 141 is the status that a shell reports for SIGPIPE.
    else if (exitCode === 130 && cause === 'stderr closed') this.#process.exitCode = 141;
  }

  readonly #forwardSignal: SignalListener = (signal) => {
    for (const listener of this.#childListeners) listener(signal);
  };

  #onSignal(signal: 'SIGINT' | 'SIGTERM' | 'SIGHUP'): void {
    if (signal === 'SIGHUP' && this.#ignoresHangUp) return;
    if (this.#childListeners.size > 0) this.#forwardSignal(signal);
    else if (!this.signal.aborted) this.#abort(signal === 'SIGINT' ? undefined : signal);
    // Ignore a SIGHUP during cleanup instead of exiting immediately. A closed terminal causes two of them,
    // one from the shell and one from the kernel.
    else if (signal === 'SIGHUP') return;
    else if (!this.#hasIgnoredDuplicate && isChildOfNpm(this.#process.ppid))
      this.#hasIgnoredDuplicate = true;
    else this.#exitImmediately();
  }

  /** Treats a lost terminal as SIGHUP, because the real signal goes to the shell and may never arrive here. */
  #onStreamError(stream: MaybeTerminal, error: Error): void {
    if (!['EIO', 'EPIPE'].includes(systemErrorCode(error) ?? '')) throw error;
    if (stream.isTTY === true) this.#onSignal('SIGHUP');
    else if (this.#childListeners.size > 0) this.#forwardSignal('SIGPIPE');
    // Abort the command, and record which pipe closed. A closed stdout is not a failure, because the reader
    // has all the output it wanted, as in `corral logs | head`.
    else if (!this.#ignoresClosedPipes)
      this.#abort(stream === this.#process.stdout ? 'stdout closed' : 'stderr closed');
  }

  #abort(cause: InterruptCause | undefined): void {
    if (this.signal.aborted) return;
    this.#cause = cause;
    if (this.#notice !== undefined) {
      const { undoing: cleanupMessage } = this.#notice;
      this.#process.stderr.write(
        `\ninterrupted. ${cleanupMessage} (press Ctrl-C again to exit immediately)\n`,
      );
    }
    this.#abortController.abort(new Error('interrupted'));
  }

  #exitImmediately(): void {
    const hint = this.#notice === undefined ? '' : `; ${this.#notice.hint}`;
    this.#process.stderr.write(`exited without waiting${hint}\n`);
    this.#process.exit(130);
  }
}

function isChildOfNpm(ppid: number): boolean {
  return readProcessArgs(ppid)?.join(' ').startsWith('npm ') === true;
}

/**
 * On exit, closes the descriptors of terminals that have gone away. Node would otherwise abort
 * while it tries to restore their mode (nodejs/node#51519).
 */
function closeLostTerminalsOnExit(process: NodeJS.Process): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on('exit', () => {
    for (const fd of terminals.filter((descriptor) => !isatty(descriptor))) closeSync(fd);
  });
}
