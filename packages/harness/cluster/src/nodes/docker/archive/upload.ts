// Streams files into a container, which may be running, paused or stopped.
import { createReadStream, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type Docker from 'dockerode';
import { pack } from '@corral/images/tar';
import { terminateArchive } from './tar.js';

/**
 * Extracts the tar entries into the container's directory `path`. If reading `entries` fails, the request is
 * aborted explicitly, because dockerode does not notice a failed body stream. With `keepsDirectories`, an
 * entry that would replace a directory is an error.
 */
export async function uploadEntries(
  container: Docker.Container,
  path: string,
  entries: AsyncIterable<Buffer>,
  { keepsDirectories = false } = {},
): Promise<void> {
  const abortController = new AbortController();
  let cause: unknown;
  const body = Readable.from(terminateArchive(entries), { objectMode: false }).once(
    'error',
    (error) => {
      cause = error;
      abortController.abort();
    },
  );
  try {
    await container.putArchive(body, {
      path,
      ...(keepsDirectories && { noOverwriteDirNonDir: true }),
      abortSignal: abortController.signal,
    });
  } catch (error) {
    throw cause ?? error;
  } finally {
    body.destroy();
  }
}

/**
 * Replaces the directory `target` with the directories and regular files in the host's `source`.
 * They belong to root, and every user of the container can read them.
 */
export async function replaceDirectory(
  container: Docker.Container,
  source: string,
  target: string,
): Promise<void> {
  const archive = pack();
  const add = async (path: string, name: string): Promise<void> => {
    const stats = lstatSync(path);
    if (stats.isFile()) {
      await pipeline(
        createReadStream(path),
        archive.entry({ name, size: stats.size, mode: 0o644 }),
      );
    } else if (stats.isDirectory()) {
      archive.entry({ name, type: 'directory', mode: 0o755 });
      for (const child of readdirSync(path)) await add(join(path, child), `${name}/${child}`);
    }
  };
  const rootName = target.slice(1);
  // Delete the old directory by first extracting an empty file of the same name over it. Docker's API has no
  // call that deletes files.
  archive.entry({ name: rootName }, '');
  add(source, rootName).then(
    () => archive.finalize(),
    (error: unknown) => archive.destroy(error as Error),
  );
  await uploadEntries(container, '/', archive as AsyncIterable<Buffer>);
}
