// Reads the Docker CLI's configuration and certificate files, whose location users choose with
// DOCKER_CONFIG and DOCKER_CERT_PATH.
import { join } from 'node:path';
import { ClusterError, TooLargeError, readLimitedSync } from '@corral/kit';
import { processRuntimeAdvice } from './host-system.js';

const fileBytesMax = 16 * 1024 * 1024;

/** Returns the directory of config.json and the contexts. */
export function dockerConfigDir(
  environment: Readonly<Record<string, string | undefined>>,
  home: string,
): string {
  return environment['DOCKER_CONFIG'] || join(home, '.docker');
}

/**
 * Reads one of the Docker CLI's files as text. Throws ClusterError E_NO_DOCKER if the file is too large. File
 * system errors pass through.
 */
export function readDockerCliFile(file: string): string {
  try {
    return readLimitedSync(file, fileBytesMax).toString('utf8');
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    throw new ClusterError('E_NO_DOCKER', `cannot read ${file}: ${error.message}`, {
      cause: error,
      remedies: ['check DOCKER_CONFIG and DOCKER_CERT_PATH', processRuntimeAdvice],
    });
  }
}
