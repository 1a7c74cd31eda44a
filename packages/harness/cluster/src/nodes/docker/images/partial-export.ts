// Exports an image without the layers that its receiver already has. `docker load` never opens the file of
// such a layer. Docker exports only whole images, and may put the manifest last, so the export goes through
// a temporary file.
import { randomUUID } from 'node:crypto';
import { open, unlink } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import type { Engine } from '@corral/images/engine';
import { extract } from '@corral/images/tar';
import { pickEntries, terminateArchive } from '../archive/tar.js';
import { exportImage } from './export-image.js';
import type { HostImage } from '../layer-program/protocol.js';

/**
 * Passes the image to `receive` as a tar stream, which may lack its lowest `skippedLayerCount` layers. Throws
 * like `exportImage`.
 */
export type SendImage = <T>(
  image: HostImage,
  skippedLayerCount: number,
  receive: (archive: Readable) => Promise<T>,
) => Promise<T>;

type SavedArchive = {
  readonly file: FileHandle;
  readonly entryNames: readonly string[];
  /** The name of the entry that holds each layer, starting with the lowest layer. */
  readonly layerNames: readonly string[];
};

const chunkBytes = 1024 * 1024;

/** Runs `use` with a function that sends images. Receivers of the same image share its temporary file. */
export async function withImageExports<T>(
  engine: Engine,
  signal: AbortSignal | undefined,
  use: (send: SendImage) => Promise<T>,
): Promise<T> {
  const archives = new Map<string, Promise<SavedArchive | undefined>>();
  // After a failure, such as a full temporary directory, the whole image is sent.
  const save = (image: HostImage): Promise<SavedArchive | undefined> =>
    archives.getOrInsertComputed(image.id, () =>
      saveArchive(engine, image, signal).catch(() => undefined),
    );
  try {
    return await use(async (image, skippedLayerCount, receive) => {
      const archive = skippedLayerCount === 0 ? undefined : await save(image);
      if (archive === undefined) return exportImage(engine, image, receive, signal);
      return receive(omitLayers(archive, skippedLayerCount));
    });
  } finally {
    for (const archive of archives.values()) await (await archive)?.file.close();
  }
}

async function saveArchive(
  engine: Engine,
  image: HostImage,
  signal: AbortSignal | undefined,
): Promise<SavedArchive> {
  const path = join(tmpdir(), `corral-image-${randomUUID()}.tar`);
  const file = await open(path, 'wx+', 0o600);
  try {
    // A file without a name disappears even if this process is killed.
    await unlink(path);
    await exportImage(
      engine,
      image,
      async (archive) => {
        for await (const chunk of archive) await file.appendFile(chunk as Buffer);
      },
      signal,
    );
    const index = await indexArchive(file);
    if (index.layerNames.length !== image.diffIds.length) throw new Error('unexpected manifest');
    return { file, ...index };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function indexArchive(file: FileHandle): Promise<Omit<SavedArchive, 'file'>> {
  const entryNames: string[] = [];
  const linkTargets = new Map<string, string>();
  let manifest: readonly { readonly Layers?: readonly string[] | null }[] = [];
  const entries = extract();
  Readable.from(readChunks(file))
    .once('error', (error) => entries.destroy(error))
    .pipe(entries);
  for await (const entry of entries) {
    const { name, type, linkname } = entry.header;
    entryNames.push(name.replace(/\/+$/, ''));
    // Docker before version 25 writes a layer that an image has twice as a symlink to the first copy.
    if (type === 'symlink') linkTargets.set(name, posix.join(posix.dirname(name), linkname));
    if (name === 'manifest.json') manifest = (await json(entry)) as typeof manifest;
    else entry.resume();
  }
  const layerNames = (manifest[0]?.Layers ?? []).map((name) => linkTargets.get(name) ?? name);
  return { entryNames, layerNames };
}

function omitLayers({ file, entryNames, layerNames }: SavedArchive, count: number): Readable {
  const neededNames = layerNames.slice(count);
  const names = entryNames.filter(
    (name) => neededNames.includes(name) || !layerNames.includes(name),
  );
  const entries = terminateArchive(pickEntries(readChunks(file), new Set(names)));
  return Readable.from(entries, { objectMode: false });
}

/** Reads at explicit positions and never closes the file, because several readers share it. */
async function* readChunks(file: FileHandle): AsyncGenerator<Buffer, void> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(chunkBytes), { position });
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
