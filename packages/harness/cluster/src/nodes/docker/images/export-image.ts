// Streams an image out of the host's Docker, and tells its errors apart from those of the receiver.
import { Readable } from 'node:stream';
import { engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { requestEngine } from '@corral/images';
import { ClusterError } from '@corral/kit';
import type { HostImage } from '../layer-program/protocol.js';
import { oldEngineError } from './host-images.js';

const tailLength = 4096;

/**
 * Passes the image to `receive` as a tar stream. Throws ClusterError if the export fails. Other
 * errors of `receive` are rethrown.
 */
export async function exportImage<T>(
  engine: Engine,
  { name: image, id, indexId = id, platform }: Omit<HostImage, 'diffIds'>,
  receive: (archive: Readable) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const fail = (cause: unknown): never => {
    signal?.throwIfAborted();
    // Without a platform, containerd's image store exports the engine's own, even if only another one was pulled.
    if (
      platform === undefined &&
      engineErrorMessage(cause).includes('unable to create manifests file')
    )
      throw oldEngineError(engine, image, cause);
    const message = `the Docker daemon at ${engine.address} cannot export ${image}: ${engineErrorMessage(cause)}`;
    throw new ClusterError('E_FAILED', message, {
      cause,
      remedies: [
        `check that "docker save ${image}" works on this machine, or build or pull the image again`,
      ],
    });
  };
  // Export by ID: a name without a tag would export all tags, and Podman adds a registry to names.
  const path = `/images/${indexId}/get`;
  // Docker may write the whole archive to its own disk before it responds, so the request needs the signal.
  const archive = await requestEngine(engine, {
    method: 'GET',
    path,
    ...(platform !== undefined && { query: { platform: JSON.stringify(platform) } }),
    isStream: true,
    signal,
  }).catch(fail);
  if (!(archive instanceof Readable)) return fail(new Error('the response is not a stream'));
  let tail = '';
  // Without the pause, the listener would consume data before `receive` pipes the stream.
  archive.pause().on('data', (chunk: Buffer) => {
    tail = `${tail}${chunk.subarray(-tailLength).toString()}`.slice(-tailLength);
  });
  try {
    return await receive(archive);
  } catch (error) {
    const exportError = findAppendedError(tail) ?? archive.errored;
    if (exportError !== null) fail(exportError);
    throw error;
  } finally {
    archive.destroy();
  }
}

/**
 * Looks for an error at the end of an exported archive. Once its response has started, Docker reports an
 * error as a line of JSON after the partial archive.
 */
function findAppendedError(tail: string): Error | undefined {
  const [, literal] = /\{"errorDetail":\{"message":("(?:[^"\\]|\\.)*").*\}\s*$/.exec(tail) ?? [];
  return literal === undefined ? undefined : new Error(JSON.parse(literal) as string);
}
