// Reads user-supplied input up to a size limit. The limit is enforced while reading. The size from
// `stat` only allows an early rejection, because pipes, devices and /proc files report none, and a
// file may grow.
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { CodedError } from '../errors/errors.js';
import { openInput, readInterruptibly } from './interruptible.js';
import type { OpenInputOptions } from './interruptible.js';

const chunkBytes = 64 * 1024;

/**
 * Thrown when input exceeds its size limit. The message states only the limit, so the caller should
 * add which input it was.
 */
export class TooLargeError extends CodedError<'E_TOO_LARGE'> {
  constructor(bytesMax: number) {
    super('E_TOO_LARGE', `larger than the limit of ${describeLimit(bytesMax)}`);
  }
}

/** Formats a size in the largest binary unit that gives a whole number, such as "1 MiB". */
export function describeLimit(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB'];
  const power = units.findLastIndex((_, index) => bytes % 1024 ** index === 0);
  return `${bytes / 1024 ** power} ${units[power]}`;
}

/** Reads a file. Throws `TooLargeError`, a system error, or an AbortError if the signal aborts. */
export async function readLimited(
  path: string,
  bytesMax: number,
  options: OpenInputOptions = {},
): Promise<Buffer> {
  statWithinLimit(path, bytesMax);
  return collectLimited(openInput(path, options), bytesMax);
}

/**
 * Reads a file synchronously, consuming at most `bytesMax` + 1 bytes. Throws `TooLargeError` or a
 * system error. If `file` is a file descriptor, it is left open.
 */
export function readLimitedSync(file: string | number, bytesMax: number): Buffer {
  const stats = typeof file === 'string' ? statWithinLimit(file, bytesMax) : fstatSync(file);
  return readInterruptibly(stats, () => readChunksSync(file, bytesMax));
}

function readChunksSync(file: string | number, bytesMax: number): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r');
  try {
    const chunks: Buffer[] = [];
    const chunk = Buffer.allocUnsafe(Math.min(chunkBytes, bytesMax + 1));
    for (let size = 0; size <= bytesMax;) {
      const length = Math.min(chunk.length, bytesMax + 1 - size);
      const count = readSync(descriptor, chunk, 0, length, null);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      size += count;
    }
    throw new TooLargeError(bytesMax);
  } finally {
    if (descriptor !== file) closeSync(descriptor);
  }
}

function statWithinLimit(path: string, bytesMax: number): Stats | undefined {
  // Ignore a missing file here, because the later attempt to open it reports the error.
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() === true && stats.size > bytesMax) throw new TooLargeError(bytesMax);
  return stats;
}

/**
 * Buffers a stream such as stdin, an HTTP body or a decompressor. If the limit is exceeded,
 * destroys the stream and throws `TooLargeError`.
 */
export async function collectLimited(
  stream: AsyncIterable<Uint8Array | string>,
  bytesMax: number,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    size += bytes.length;
    if (size > bytesMax) throw new TooLargeError(bytesMax);
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}
