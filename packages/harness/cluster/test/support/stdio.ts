// Fake stdio for a command on a node, which supplies its input and captures its output.
import { Readable, Writable } from 'node:stream';
import type { Stdio } from '../../src/nodes/access/access.js';

export type CapturedStdio = Stdio & {
  readonly out: () => string;
  readonly err: () => string;
  /** Simulates a signal that is sent to the calling process. */
  readonly signal: (signal: NodeJS.Signals) => void;
  readonly waitForOutput: (pattern: RegExp) => Promise<void>;
};

export function captureStdio(stdin?: string | Readable): CapturedStdio {
  let [out, err] = ['', ''];
  const waiters = new Set<() => void>();
  const listeners = new Set<(signal: NodeJS.Signals) => void>();
  const sink = (append: (text: string) => void): Writable =>
    new Writable({
      write: (data: Buffer, _encoding, done) => {
        append(data.toString());
        for (const check of waiters) check();
        done();
      },
    });
  return {
    stdin: typeof stdin === 'string' ? Readable.from([Buffer.from(stdin)]) : stdin,
    stdout: sink((text) => (out += text)),
    stderr: sink((text) => (err += text)),
    onSignal: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    out: () => out,
    err: () => err,
    signal: (signal) => {
      for (const listener of listeners) listener(signal);
    },
    waitForOutput: (pattern) =>
      new Promise((resolve) => {
        const check = (): void => {
          if (pattern.test(out)) resolve();
        };
        waiters.add(check);
        check();
      }),
  };
}
