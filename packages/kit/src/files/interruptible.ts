// Reads files that may block indefinitely, such as named pipes and terminals, in ways that Ctrl-C
// can end. Node's own file functions cannot be interrupted: an asynchronous read occupies a thread
// that `process.exit` waits for, and a synchronous read keeps signal handlers from running.
import { closeSync, constants, createReadStream, fstatSync, openSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { Readable } from 'node:stream';
import { ReadStream as TerminalStream, isatty } from 'node:tty';

/** The Linux major number of /dev/null, /dev/zero and /dev/urandom. */
const memoryDeviceMajor = 1;

export type OpenInputOptions = {
  /** Destroys the stream with an AbortError. */
  readonly signal?: AbortSignal | undefined;
};

/**
 * Opens a file of any kind for reading, without waiting for the writer of a named pipe. The caller
 * must read the stream to its end or destroy it. Throws a system error.
 */
export function openInput(path: string, { signal }: OpenInputOptions = {}): Readable {
  const stream = createStream(path, openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
  // Avoid an unhandled error event if the signal aborts before the caller starts reading. A later read still
  // reports the error.
  stream.on('error', () => undefined);
  return signal === undefined ? stream : addAbortSignal(signal, stream);
}

/**
 * Runs the synchronous `read` of the file that `stats` describes. If that file may block, SIGINT and
 * SIGTERM terminate the process meanwhile, because their handlers could not run.
 */
export function readInterruptibly<T>(stats: Stats | undefined, read: () => T): T {
  if (stats === undefined || !mayBlock(stats)) return read();
  const handlers = (['SIGINT', 'SIGTERM'] as const).map((signal) => {
    const listeners = process.rawListeners(signal) as (() => void)[];
    process.removeAllListeners(signal);
    return { signal, listeners };
  });
  try {
    return read();
  } finally {
    for (const { signal, listeners } of handlers)
      for (const listener of listeners) process.on(signal, listener);
  }
}

function createStream(path: string, fd: number): Readable {
  try {
    // Read a pipe as a socket and a terminal as a terminal stream. The event loop polls those streams, so a
    // waiting read does not occupy a thread.
    if (fstatSync(fd).isFIFO()) return new Socket({ fd, readable: true, writable: false });
    return isatty(fd) ? new TerminalStream(fd) : createReadStream(path, { fd });
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

function mayBlock(stats: Stats): boolean {
  return stats.isFIFO() || (stats.isCharacterDevice() && stats.rdev >> 8 !== memoryDeviceMajor);
}
