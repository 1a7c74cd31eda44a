// Pulls and inspects a base image: an image with Node and apt on which Corral's images are built.
import type Docker from 'dockerode';
import { ClusterError, advise, shellQuote } from '@corral/kit';
import { createContainer } from './engine/create.js';
import type { Engine } from './engine/engine.js';
import { engineErrorMessage, engineStatusCode } from './engine/engine.js';
import { followProgress } from './progress-stream.js';
import { defaultBaseImage, loadImageRemedy } from './names.js';
import { createBuildError } from './disk-space.js';
import { inspectImage } from './local-images.js';
import { isLinuxHost } from './engine/host-system.js';

export type BaseImage = {
  readonly name: string;
  readonly id: string;
  readonly nodePath: string;
};

const nodePaths = ['/usr/bin/node', '/usr/local/bin/node'];

/**
 * Returns the ID of a local base image and the path of its Node binary. Throws ClusterError E_IMAGE_MISSING
 * if the image is absent, and E_IMAGE_BUILD if it has no Node.
 */
export async function inspectBaseImage(engine: Engine, name: string): Promise<BaseImage> {
  const image = await requireBaseImage(engine, name);
  const container = await createContainer(engine, { Image: name, Cmd: ['true'] });
  try {
    for (const nodePath of nodePaths) {
      if (await existsInContainer(container, nodePath)) return { name, id: image.id, nodePath };
    }
  } finally {
    await container.remove({ force: true });
  }
  throw new ClusterError(
    'E_IMAGE_BUILD',
    `the base image ${name} does not contain Node: ${nodePaths.join(' and ')} do not exist`,
    { remedies: [`corral image build --base ${defaultBaseImage} --pull`] },
  );
}

/** Throws ClusterError E_IMAGE_MISSING if the Docker daemon lacks the image. */
export async function requireBaseImage(
  engine: Engine,
  name: string,
): Promise<{ readonly id: string }> {
  const image = await inspectImage(engine, name);
  if (image !== undefined) return image;
  throw new ClusterError('E_IMAGE_MISSING', `the base image ${name} is not on this machine`, {
    remedies: [
      `corral image build --base ${shellQuote(name)} --pull`,
      isLinuxHost() ? 'corral image build  # needs mmdebstrap, but no registry' : loadImageRemedy,
    ],
  });
}

/**
 * Throws ClusterError E_IMAGE_BUILD if the Docker daemon would have to emulate the image's
 * architecture, as after `docker pull --platform linux/amd64` on Apple silicon. Pulling the right
 * image is left to the user, because it can replace this one.
 */
export async function requireNativeImage({ docker }: Engine, name: string): Promise<void> {
  const { Architecture: imageArch } = await docker.getImage(name).inspect();
  const { Arch: daemonArch } = await docker.version();
  if (imageArch === daemonArch) return;
  throw new ClusterError(
    'E_IMAGE_BUILD',
    `the base image ${name} on this machine is not for ${daemonArch}, the Docker daemon's architecture`,
    { remedies: [`corral image build node --pull  # pulls the base image for ${daemonArch}`] },
  );
}

/**
 * Pulls the base image without credentials, for the Docker daemon's own architecture. Throws ClusterError
 * E_IMAGE_BUILD or E_DISK_LOW.
 */
export async function pullBaseImage(
  engine: Engine,
  name: string,
  options: {
    readonly signal?: AbortSignal | undefined;
    readonly onLine?: ((line: string) => void) | undefined;
  },
): Promise<void> {
  try {
    const response = await engine.docker.pull(name, {
      ...(options.signal && { abortSignal: options.signal }),
    });
    await followProgress(response, ({ status = '' }) => options.onLine?.(status));
  } catch (error) {
    options.signal?.throwIfAborted();
    const reason = engineErrorMessage(error);
    throw createBuildError(`cannot pull ${name}: ${reason}`, reason, {
      cause: error,
      remedies: isLinuxHost()
        ? [
            'sudo apt-get install mmdebstrap debian-archive-keyring  # on Debian or Ubuntu; builds then need no registry',
            loadImageRemedy,
            advise(
              'corral up --runtime process  # needs no images',
              '--runtime process  # needs no images',
            ),
          ]
        : [
            `run "docker pull ${shellQuote(name)}", which uses your Docker login, then retry without --pull`,
            loadImageRemedy,
          ],
    });
  }
}

async function existsInContainer(container: Docker.Container, path: string): Promise<boolean> {
  try {
    const response = (await container.infoArchive({ path })) as NodeJS.ReadableStream;
    // Drain the response, because its connection would otherwise stay open and keep this process alive.
    response.resume();
    return true;
  } catch (error) {
    if (engineStatusCode(error) === 404) return false;
    throw error;
  }
}
