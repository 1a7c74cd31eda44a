// Streams an image from the host's Docker into a node's Docker, unless the node already has it. Layers that
// the node has are left out.
import { engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import { leafCgroupWrapper } from '../container/node-container.js';
import { execInContainer } from '../exec/exec.js';
import { exportImage } from './export-image.js';
import { findHostImage, missingImageError } from './host-images.js';
import { idMapDirName } from '../layer-program/protocol.js';
import type { SendImage } from './partial-export.js';

export type ImageDestination = {
  readonly engine: Engine;
  readonly node: string;
  readonly container: string;
  /** The platform to copy of each image that needs a particular one. */
  readonly platforms?: Readonly<Record<string, string>> | undefined;
  /** The socket of a Docker daemon in the node. Defaults to that of docker.service. */
  readonly socket?: string;
  /** If true, an image that the node already has is not replaced, even if the host has a different build of it. */
  readonly keepsExisting?: boolean;
};

const idMapDir = `/var/lib/docker/${idMapDirName}`;

/**
 * A script that compares the node's image with the host's, and prints `same`, `different` or `absent`. Like
 * `loadScript`, it takes the image's name and its ID on the host.
 */
const compareScript = `
timeout 60 docker version >/dev/null || { echo 'docker.service does not respond' >&2; exit 1; }
id=$(docker image inspect --format '{{.Id}}' -- "$1") || { echo absent; exit; }
if [ "$id" = "$2" ] || grep -qsxF "$id" "${idMapDir}/$2"; then echo same; else echo different; fi`;

/**
 * A script that prints the layers of each image on the node, one image per line. With another storage driver,
 * it prints nothing, because containerd's image store rejects an archive that lacks layers.
 */
const listLayersScript = `[ "$(docker info --format '{{.Driver}}')" = overlay2 ] || exit 0
docker images --all --quiet | xargs -r docker image inspect --format '{{range .RootFS.Layers}}{{.}} {{end}}' || :`;

const loadScript = `set -e
output=$(docker load --quiet)
docker tag -- "\${output##* }" "$1"
mkdir -p ${idMapDir}
docker image inspect --format '{{.Id}}' -- "$1" >"${idMapDir}/$2"`;

/**
 * Copies an image from the host into a node. Without `send`, it streams all layers. Returns false if there was
 * nothing to copy. Throws ClusterError.
 */
export async function copyImage(
  destination: ImageDestination,
  image: string,
  send?: SendImage,
  signal?: AbortSignal,
): Promise<boolean> {
  const copy = await prepareCopy(destination, image, signal);
  await copy?.(send);
  return copy !== undefined;
}

/** Returns a function that copies the image, or undefined if there is nothing to copy. Throws ClusterError. */
export async function prepareCopy(
  {
    engine,
    node,
    container,
    socket = '/run/docker.sock',
    keepsExisting = false,
    platforms,
  }: ImageDestination,
  image: string,
  signal?: AbortSignal,
): Promise<((send?: SendImage) => Promise<unknown>) | undefined> {
  const hostImage = await findHostImage(engine, image, platforms?.[image]);
  const fail = (error: unknown): never => {
    signal?.throwIfAborted();
    const message = `cannot load ${image} into ${node}: ${engineErrorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, {
      cause: error,
      remedies: [`check that Docker can run on ${node}, and that its disk is not full`],
    });
  };
  const run = async (script: string, input?: NodeJS.ReadableStream): Promise<string> => {
    const shell = [
      leafCgroupWrapper,
      'env',
      `DOCKER_HOST=unix://${socket}`,
      'sh',
      '-c',
      script,
      'sh',
    ];
    const args = [...shell, image, hostImage?.id ?? ''];
    const result = await execInContainer(engine, container, args, input, signal).catch(fail);
    if (result.code !== 0) fail(new Error(result.stderr.trim() || `exit code ${result.code}`));
    return result.stdout.trim();
  };

  const comparison = await run(compareScript);
  if (hostImage === undefined && comparison === 'absent') throw missingImageError(engine, image);
  // If only the node has the image, keep it. The node must be able to restart after the image was removed
  // from the host.
  if (hostImage === undefined || comparison === 'same') return undefined;
  if (keepsExisting && comparison === 'different') return undefined;
  const load = (archive: NodeJS.ReadableStream): Promise<string> => run(loadScript, archive);
  return async (send) => {
    if (send === undefined) return exportImage(engine, hostImage, load, signal);
    const presentCount = countPresentLayers(hostImage.diffIds, await run(listLayersScript));
    return send(hostImage, presentCount, load);
  };
}

/** Counts the lowest layers that the node has. A layer counts only on top of the same layers as in `diffIds`. */
function countPresentLayers(diffIds: readonly string[], nodeImages: string): number {
  const counts = nodeImages.split('\n').map((line) => {
    const layers = line.split(' ');
    const firstMissing = diffIds.findIndex((diffId, index) => diffId !== layers[index]);
    return firstMissing === -1 ? diffIds.length : firstMissing;
  });
  return Math.max(...counts);
}
