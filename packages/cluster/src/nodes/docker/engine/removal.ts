// Refusals of the engine in our words, and how containers and volumes go.
import { engineMessage, statusOf } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError, systemErrorCode } from '@corral/kit';

/** An answer of the engine, in our words and with our ids. */
export function nodeError(node: string, what: string, error: unknown): ClusterError {
  const message = engineMessage(error);
  const cannot = `${node} cannot be ${what}: ${message}`;
  const options = { cause: error, details: { node } };
  if (statusOf(error) === undefined && isAway(systemErrorCode(error))) {
    return new ClusterError('E_NO_DOCKER', `${cannot}: the Docker daemon is not responding`, {
      ...options,
      remedies: ['start Docker: the nodes restart with it'],
    });
  }
  if (/port is already allocated|address already in use/i.test(message)) {
    return new ClusterError('E_PORT_TAKEN', cannot, {
      ...options,
      remedies: ['ss -ltnp  # shows which process uses the port: stop it, then retry'],
    });
  }
  if (/no space left/i.test(message)) {
    return new ClusterError('E_DISK_LOW', cannot, {
      ...options,
      remedies: ['corral gc', 'docker system df  # shows what uses the space'],
    });
  }
  if (/no such image/i.test(message)) {
    return new ClusterError('E_IMAGE_MISSING', cannot, {
      ...options,
      remedies: ['corral image build node  # then retry'],
    });
  }
  return new ClusterError('E_FAILED', cannot, options);
}

/** It was asked and gave no answer: it is not there, or went away meanwhile. */
function isAway(code: string | undefined): boolean {
  return ['ECONNREFUSED', 'ECONNRESET', 'ENOENT', 'EPIPE'].includes(code ?? '');
}

/** Nothing happens when there is none. */
export async function removeContainer({ docker }: Engine, name: string): Promise<void> {
  await docker
    .getContainer(name)
    .remove({ force: true, v: true })
    .catch((error: unknown) => {
      // 409: another removal is on its way.
      if (![404, 409].includes(statusOf(error) ?? 0)) throw nodeError(name, 'removed', error);
    });
}

export async function removeVolume({ docker }: Engine, name: string): Promise<void> {
  await docker
    .getVolume(name)
    .remove({ force: true })
    .catch((error: unknown) => {
      if (statusOf(error) !== 404) throw nodeError(name, 'removed', error);
    });
}
