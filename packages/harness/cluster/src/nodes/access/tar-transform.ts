// Rewrites or inspects the entry headers of a tar archive while it is streamed.
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ClusterError, errorMessage } from '@corral/kit';
import { extract, pack } from '@corral/images/tar';
import type { Header } from '@corral/images/tar';

/** Returns a copy of the archive with `change` applied to each header. If `archive` fails, the copy fails too. */
export function mapArchive(archive: Readable, change: (header: Header) => Header): Readable {
  const reader = extract();
  const writer = pack();
  const out = new PassThrough();
  const copying = (async () => {
    for await (const entry of reader) {
      // Clear the pax fields, which would override the changed header. Nothing is lost, because the
      // parser has already copied their values into the header.
      await pipeline(entry, writer.entry({ ...change(entry.header), pax: {} }));
    }
    writer.finalize();
  })();
  const fail = (error: unknown): void => {
    writer.destroy(error as Error);
    out.destroy(error as Error);
  };
  pipeline(archive, reader).catch(fail);
  copying.catch(fail);
  pipeline(writer, out).catch(fail);
  return out;
}

/**
 * Passes the archive through unchanged, so that only tar interprets its names, types and times.
 * `onHeader` is called with each header before the consumer receives it. If it throws, the stream
 * fails at that point.
 */
export function inspectArchive(archive: Readable, onHeader: (header: Header) => void): Readable {
  return Readable.from(streamInspected(archive, onHeader), { objectMode: false });
}

/** With a high-water mark of 0, the parser emits 'drain' once it has consumed everything written to it. */
const extractOptions = { highWaterMark: 0, allowUnknownFormat: true };

async function* streamInspected(
  archive: Readable,
  onHeader: (header: Header) => void,
): AsyncGenerator<Buffer, void> {
  const reader = extract(extractOptions);
  let drained: PromiseWithResolvers<void> | undefined;
  reader.on('drain', () => drained?.resolve()).on('error', (error) => drained?.reject(error));
  reader.on('entry', (header, content, next) => {
    content.on('error', () => undefined);
    content.once('end', next);
    try {
      onHeader(header);
      content.resume();
    } catch (error) {
      reader.destroy(error as Error);
    }
  });
  try {
    for await (const bytes of archive as AsyncIterable<Buffer>) {
      drained = Promise.withResolvers();
      reader.write(bytes);
      await drained.promise.catch(throwInvalidArchive);
      yield bytes;
    }
  } finally {
    reader.destroy();
  }
}

function throwInvalidArchive(error: unknown): never {
  if (error instanceof ClusterError) throw error;
  throw new ClusterError('E_FAILED', `not a valid tar archive: ${errorMessage(error)}`);
}
