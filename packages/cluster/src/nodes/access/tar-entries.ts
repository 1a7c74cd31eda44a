// A tar archive on its way, with the heads of its entries changed, or looked at.
import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ClusterError, errorMessage } from '@corral/kit';
import { extract, pack } from '@corral/images/tar';
import type { Header } from '@corral/images/tar';

/** The same archive; fails as the given one does. */
export function mapArchive(archive: Readable, change: (header: Header) => Header): Readable {
  const reader = extract();
  const writer = pack();
  const out = new PassThrough();
  const copied = (async () => {
    for await (const entry of reader) {
      // The fields of pax would win over what is changed; all of it is in the header.
      await pipeline(entry, writer.entry({ ...change(entry.header), pax: {} }));
    }
    writer.finalize();
  })();
  const fail = (error: unknown): void => {
    writer.destroy(error as Error);
    out.destroy(error as Error);
  };
  pipeline(archive, reader).catch(fail);
  copied.catch(fail);
  pipeline(writer, out).catch(fail);
  return out;
}

/**
 * The same bytes, so that tar alone judges names, kinds and times. `look` sees the head of an entry before
 * anybody gets it; what it throws ends the archive there.
 */
export function watchArchive(archive: Readable, look: (header: Header) => void): Readable {
  return Readable.from(watched(archive, look), { objectMode: false });
}

/** With room for nothing a reader drains when it has read all that it was given. */
const watching = { highWaterMark: 0, allowUnknownFormat: true };

async function* watched(
  archive: Readable,
  look: (header: Header) => void,
): AsyncGenerator<Buffer, void> {
  const reader = extract(watching);
  reader.on('entry', (header, content, next) => {
    content.on('error', () => undefined);
    content.once('end', next);
    try {
      look(header);
      content.resume();
    } catch (error) {
      reader.destroy(error as Error);
    }
  });
  try {
    for await (const bytes of archive as AsyncIterable<Buffer>) {
      const read = once(reader, 'drain').catch(unreadable);
      reader.write(bytes);
      await read;
      yield bytes;
    }
  } finally {
    reader.destroy();
  }
}

function unreadable(error: unknown): never {
  if (error instanceof ClusterError) throw error;
  throw new ClusterError('E_FAILED', `not a valid tar archive: ${errorMessage(error)}`);
}
