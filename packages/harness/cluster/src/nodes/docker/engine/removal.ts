// Converts Docker errors to ClusterErrors, and removes containers and volumes.
import { engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError, systemErrorCode } from '@corral/kit';
import { portTakenRemedy } from '../../host/socket-owner.js';

/**
 * Converts a Docker error to a ClusterError with a matching code and remedies. `action` is a participle such
 * as "started", as in "n1 cannot be started".
 */
export function toNodeError(node: string, action: string, error: unknown): ClusterError {
  const message = engineErrorMessage(error);
  const description = `${node} cannot be ${action}: ${message}`;
  const options = { cause: error, details: { node } };
  if (engineStatusCode(error) === undefined && isConnectionError(systemErrorCode(error))) {
    return new ClusterError('E_NO_DOCKER', `${description}: the Docker daemon is not responding`, {
      ...options,
      remedies: ['start Docker: the nodes restart with it'],
    });
  }
  if (/port is already allocated|address already in use/i.test(message)) {
    return new ClusterError('E_PORT_TAKEN', description, {
      ...options,
      remedies: [portTakenRemedy],
    });
  }
  if (/no space left/i.test(message)) {
    return new ClusterError('E_DISK_LOW', description, {
      ...options,
      remedies: ['corral gc', 'docker system df  # shows what uses the space'],
    });
  }
  if (/no such image/i.test(message)) {
    return new ClusterError('E_IMAGE_MISSING', description, {
      ...options,
      remedies: ['corral image build node  # then retry'],
    });
  }
  return new ClusterError('E_FAILED', description, options);
}

/** Whether the error code means that the Docker daemon is not running, or stopped during the request. */
function isConnectionError(code: string | undefined): boolean {
  return ['E_NO_DOCKER', 'ECONNREFUSED', 'ECONNRESET', 'ENOENT', 'EPIPE'].includes(code ?? '');
}

/** Removes a container, even if it is running. Does nothing if the container does not exist. */
export async function removeContainer({ docker }: Engine, name: string): Promise<void> {
  await docker
    .getContainer(name)
    .remove({ force: true, v: true })
    .catch((error: unknown) => {
      // Ignore 404 (the container is gone) and 409 (another removal is already in progress).
      if (![404, 409].includes(engineStatusCode(error) ?? 0))
        throw toNodeError(name, 'removed', error);
    });
}

export async function removeVolume({ docker }: Engine, name: string): Promise<void> {
  await docker
    .getVolume(name)
    .remove({ force: true })
    .catch((error: unknown) => {
      if (engineStatusCode(error) !== 404) throw toNodeError(name, 'removed', error);
    });
}
