// Stores the Node binary in an image of its own, on which later builds start. This is for BuildKit, which copies
// and hashes an uploaded context several times, and keeps two copies of each in its cache.
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { addExecutable, addSystemFiles } from './build-context.js';
import { createBuildError } from './disk-space.js';
import { buildOnEngine } from './engine-build.js';
import type { EngineBuildOptions } from './engine-build.js';
import { engineErrorMessage } from './engine/engine.js';
import type { Engine } from './engine/engine.js';
import { requestEngine } from './engine/request.js';
import { inspectImage } from './local-images.js';
import { imageLabel, repositoryName, rootImageName } from './names.js';
import type { NodeBinary } from './node-binary.js';
import { followProgress } from './progress-stream.js';
import { pack as newPack } from './tar.js';

type LayerOptions = Pick<EngineBuildOptions, 'signal' | 'onLine'>;

/**
 * Returns the reference of an image that adds Node to `root`, and creates the image if it is missing. Without
 * `root`, the image has only Node and its libraries. Throws ClusterError E_IMAGE_BUILD or E_DISK_LOW.
 */
export async function provideNodeLayer(
  engine: Engine,
  root: string | undefined,
  binary: NodeBinary,
  options: LayerOptions,
): Promise<string> {
  const libraries = root === undefined ? binary.libraries.map(({ file }) => file) : [];
  // V8's code caches also identify the binary by its size and mtime.
  const files = [binary.path, ...libraries].map((path) => {
    const { size, mtimeMs } = statSync(path);
    return [path, size, mtimeMs];
  });
  const rootId = root === undefined ? '' : (await inspectImage(engine, root))?.id;
  const hash = createHash('sha256').update(JSON.stringify([rootId, process.version, files]));
  const reference = `${repositoryName(rootImageName)}:${hash.digest('hex').slice(0, 12)}`;
  if ((await inspectImage(engine, reference)) !== undefined) return reference;
  if (root === undefined) await importNode(engine, reference, binary, options);
  else await buildOnRoot(engine, reference, root, binary, options);
  return reference;
}

async function importNode(
  engine: Engine,
  reference: string,
  binary: NodeBinary,
  { signal }: LayerOptions,
): Promise<void> {
  const pack = newPack();
  const writeFiles = async (): Promise<void> => {
    await addExecutable(pack, './usr/bin/node', binary.path);
    await addSystemFiles(pack, '.', binary);
    pack.finalize();
  };
  // The daemon would spend seconds on compressing a plain archive, but it stores a gzip stream as it is.
  const body = createGzip({ level: 0, chunkSize: 1024 * 1024 });
  const query = { fromSrc: '-', repo: reference, changes: `LABEL ${imageLabel}=${rootImageName}` };
  const send = async (): Promise<void> => {
    const request = {
      method: 'POST',
      path: '/images/create',
      query,
      body,
      isStream: true,
      signal,
    } as const;
    await followProgress(
      (await requestEngine(engine, request)) as NodeJS.ReadableStream,
      () => undefined,
    );
  };
  try {
    await Promise.all([writeFiles(), pipeline(pack, body), send()]);
  } catch (error) {
    // End the request, so that the daemon does not wait for the rest of the archive.
    body.destroy(error as Error);
    signal?.throwIfAborted();
    const reason = engineErrorMessage(error);
    throw createBuildError(`Docker failed to import Node: ${reason}`, reason, { cause: error });
  }
}

function buildOnRoot(
  engine: Engine,
  reference: string,
  root: string,
  binary: NodeBinary,
  options: LayerOptions,
): Promise<void> {
  return buildOnEngine(engine, {
    ...options,
    target: rootImageName,
    tags: [reference],
    labels: { [imageLabel]: rootImageName },
    baseImages: { ROOT: root },
    async writeContext(pack) {
      const dockerfile = `ARG ROOT\nFROM \${ROOT} AS ${rootImageName}\nCOPY node /usr/bin/\n`;
      pack.entry({ name: 'Dockerfile' }, dockerfile);
      await addExecutable(pack, 'node', binary.path);
      pack.finalize();
    },
  });
}
