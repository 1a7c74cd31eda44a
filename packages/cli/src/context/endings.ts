// Ends of this process from outside: Ctrl-C and other signals, a terminal that is closed, a reader
// that has seen enough. The first of them calls the work off, which undoes what it made or broke.
import { closeSync, readFileSync } from 'node:fs';
import { isatty } from 'node:tty';
// Not all of kit, which `corral --help` would read, too.
import { systemErrorCode } from '@corral/kit/errors';

import type { Leave } from './context.js';

type SignalListener = (signal: NodeJS.Signals) => void;
type Terminal = { readonly isTTY?: boolean };

/** `no reader` of results, `no listener` to progress: pipes whose other end was closed. */
type Cause = 'SIGTERM' | 'SIGHUP' | 'no reader' | 'no listener';

export type EndingsOptions = {
  readonly process: NodeJS.Process;
  /** It was started so that it outlives its terminal, as by nohup. */
  readonly ignoresHangUp: boolean;
};

export class Endings {
  readonly #process: NodeJS.Process;
  readonly #ignoresHangUp: boolean;
  readonly #interrupted = new AbortController();
  /** Programs that have the terminal now: signals are theirs. */
  readonly #foreign = new Set<SignalListener>();
  /** The cause of the end, where it was not Ctrl-C. */
  #cause: Cause | undefined;
  #toLeave: Leave | undefined;
  #repeatsOfNpm: number;

  constructor({ process, ignoresHangUp }: EndingsOptions) {
    this.#process = process;
    this.#ignoresHangUp = ignoresHangUp;
    this.#repeatsOfNpm = isChildOfNpm(process.ppid) ? 1 : 0;
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => this.#onSignal(signal));
    }
    const { stdin, stdout, stderr } = process;
    for (const stream of [stdin, stdout, stderr]) {
      stream.on('error', (error: Error) => this.#onLost(stream, error));
    }
    releaseDeadTerminals(process);
  }

  get signal(): AbortSignal {
    return this.#interrupted.signal;
  }

  /** Ctrl-C says what it undoes; a second one leaves at once, and says how to go on. */
  readonly onLeave = (leave: Leave | undefined): void => {
    this.#toLeave = leave;
  };

  /** Hands signals on to a program that has the terminal, until the result is called. */
  readonly onForeign = (listener: SignalListener): (() => void) => {
    if (this.#foreign.size === 0) this.#process.on('SIGQUIT', this.#handOn);
    this.#foreign.add(listener);
    return () => {
      this.#foreign.delete(listener);
      if (this.#foreign.size === 0) this.#process.off('SIGQUIT', this.#handOn);
    };
  };

  /** Ends as what called the work off would have ended it. */
  finish(exitCode: number): void {
    const cause = this.#cause;
    this.#process.exitCode = exitCode;
    if (cause === 'SIGTERM' || cause === 'SIGHUP') {
      this.#process.removeAllListeners(cause);
      this.#process.kill(this.#process.pid, cause);
    } else if (exitCode === 130 && cause === 'no reader') this.#process.exitCode = 0;
    // As a shell says it of SIGPIPE.
    else if (exitCode === 130 && cause === 'no listener') this.#process.exitCode = 141;
  }

  readonly #handOn: SignalListener = (signal) => {
    for (const listener of this.#foreign) listener(signal);
  };

  #onSignal(signal: 'SIGINT' | 'SIGTERM' | 'SIGHUP'): void {
    if (signal === 'SIGHUP' && this.#ignoresHangUp) return;
    if (this.#foreign.size > 0) this.#handOn(signal);
    else if (!this.signal.aborted) this.#callOff(signal === 'SIGINT' ? undefined : signal);
    // The shell and the system tell of one closed terminal each; nobody is there to be impatient.
    else if (signal === 'SIGHUP') return;
    else if (this.#repeatsOfNpm > 0) this.#repeatsOfNpm -= 1;
    else this.#leave();
  }

  /** A terminal that is gone counts as a hang-up, which need not come: it is for the shell. */
  #onLost(stream: Terminal, error: Error): void {
    if (!['EIO', 'EPIPE'].includes(systemErrorCode(error) ?? '')) throw error;
    if (stream.isTTY === true) this.#onSignal('SIGHUP');
    else if (this.#foreign.size > 0) this.#handOn('SIGPIPE');
    // `corral logs | head`: who has the results has what was asked for.
    else this.#callOff(stream === this.#process.stdout ? 'no reader' : 'no listener');
  }

  #callOff(cause: Cause | undefined): void {
    if (this.signal.aborted) return;
    this.#cause = cause;
    if (this.#toLeave !== undefined) {
      const { undoing } = this.#toLeave;
      this.#process.stderr.write(
        `\ninterrupted. ${undoing} (press Ctrl-C again to exit immediately)\n`,
      );
    }
    this.#interrupted.abort(new Error('interrupted'));
  }

  #leave(): void {
    const hint = this.#toLeave === undefined ? '' : `; ${this.#toLeave.hint}`;
    this.#process.stderr.write(`exited without waiting${hint}\n`);
    this.#process.exit(130);
  }
}

/** npm sends Ctrl-C on to its child, which has it from the terminal already. */
function isChildOfNpm(ppid: number): boolean {
  try {
    return readFileSync(`/proc/${ppid}/cmdline`, 'latin1').startsWith('npm ');
  } catch {
    return false;
  }
}

/**
 * Node gives terminals back the mode that they had when it began, and aborts where one is gone. What is
 * closed it leaves alone. (nodejs/node#51519)
 */
function releaseDeadTerminals(process: NodeJS.Process): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on('exit', () => {
    for (const fd of terminals.filter((one) => !isatty(one))) closeSync(fd);
  });
}
