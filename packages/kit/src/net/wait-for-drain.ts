// Backpressure for code that writes faster than a connection can send.
import type { Writable } from 'node:stream';

/** Resolves when the stream drains or closes. Removes its listeners afterwards. */
export function waitForDrain(stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off('drain', done);
      stream.off('close', done);
      resolve();
    };
    stream.on('drain', done);
    stream.on('close', done);
    if (stream.destroyed) done();
  });
}
