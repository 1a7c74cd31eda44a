// Lists the endpoints at which to look for a Docker daemon. As in the Docker CLI, a selected host
// or context replaces the default sockets.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClusterError, homeDirectory, currentUserId, systemErrorCode } from '@corral/kit';
import { dockerConfigDir, readDockerCliFile } from './docker-cli-files.js';
import { outerDockerHost } from './docker-host.js';
import { isLinuxHost, processRuntimeAdvice } from './host-system.js';

type Environment = Readonly<Record<string, string | undefined>>;

export type EngineEndpoint = {
  /** Where the address came from, such as "DOCKER_HOST", `context "x"` or "rootless socket". */
  readonly source: string;
  readonly address: string;
  readonly settings?: EngineSettings | undefined;
};

/**
 * Connection settings by variable name: DOCKER_TLS_VERIFY or DOCKER_TLS, DOCKER_CERT_PATH and
 * DOCKER_API_VERSION.
 */
export type EngineSettings = Readonly<Record<string, string>>;

const supportedAddressPattern = /^(unix:\/\/\/|tcp:\/\/[^/]|http:\/\/[^/])/;
const supportedSchemesMessage = 'only unix:// and tcp:// are supported';

/**
 * Returns the addresses at which to look for a Docker daemon, in the order to try them. Throws ClusterError
 * E_NO_DOCKER if the selected host or context is unusable.
 */
export function candidateEndpoints(
  environment: Environment,
  home: string = homeDirectory(),
): readonly EngineEndpoint[] {
  const dockerHost = outerDockerHost(environment);
  if (dockerHost !== '') {
    if (supportedAddressPattern.test(dockerHost)) {
      const settings = readSettings(environment, dockerHost, home);
      return [{ source: 'DOCKER_HOST', address: dockerHost, settings }];
    }
    throw new ClusterError('E_NO_DOCKER', `DOCKER_HOST=${dockerHost}: ${supportedSchemesMessage}`, {
      remedies: ['unset DOCKER_HOST', 'export DOCKER_HOST=unix:///var/run/docker.sock'],
    });
  }
  const contextEndpoint = selectedContextEndpoint(environment, home);
  if (contextEndpoint !== undefined) return [contextEndpoint];
  const runtimeDir = environment['XDG_RUNTIME_DIR'] ?? `/run/user/${currentUserId()}`;
  const sockets = [
    { source: 'socket', address: 'unix:///var/run/docker.sock' },
    ...(isLinuxHost()
      ? [{ source: 'rootless socket', address: `unix://${join(runtimeDir, 'docker.sock')}` }]
      : vmSockets(environment, home)),
  ];
  const settings = readSettings(environment, '', home);
  return sockets.map((socket) => ({ ...socket, settings }));
}

/**
 * Returns the per-user sockets of Docker Desktop, Colima and OrbStack. These products need an administrator's
 * permission to provide /var/run/docker.sock.
 */
function vmSockets(environment: Environment, home: string): readonly EngineEndpoint[] {
  const dirs = {
    'Docker Desktop': join(home, '.docker', 'run'),
    Colima: resolve(environment['COLIMA_HOME'] || join(home, '.colima'), 'default'),
    OrbStack: join(home, '.orbstack', 'run'),
  };
  return Object.entries(dirs).map(([source, dir]) => ({
    source,
    address: `unix://${dir}/docker.sock`,
  }));
}

/**
 * Reads the TLS and API version settings from the environment. Returns `undefined` if there are no settings.
 * TLS settings apply only to TCP addresses.
 */
function readSettings(
  environment: Environment,
  address: string,
  home: string,
): EngineSettings | undefined {
  const tls = ['DOCKER_TLS_VERIFY', 'DOCKER_TLS'].find((name) => environment[name]);
  const version = environment['DOCKER_API_VERSION'];
  const settings = {
    ...(version && { DOCKER_API_VERSION: version }),
    ...(tls !== undefined &&
      !address.startsWith('unix:') &&
      address !== '' && {
        [tls]: '1',
        DOCKER_CERT_PATH: resolve(environment['DOCKER_CERT_PATH'] || join(home, '.docker')),
      }),
  };
  return Object.keys(settings).length === 0 ? undefined : settings;
}

/**
 * Returns the endpoint of the context selected by DOCKER_CONTEXT or `docker context use`, or
 * `undefined` for the default context.
 */
function selectedContextEndpoint(
  environment: Environment,
  home: string,
): EngineEndpoint | undefined {
  const configDir = dockerConfigDir(environment, home);
  const name = environment['DOCKER_CONTEXT'] || readCurrentContext(configDir) || 'default';
  if (name === 'default') return undefined;
  const selectedBy = environment['DOCKER_CONTEXT'] ? 'DOCKER_CONTEXT' : 'docker context use';
  const reject = (reason: string): never => {
    throw new ClusterError(
      'E_NO_DOCKER',
      `the Docker context "${name}" (${selectedBy}) ${reason}`,
      {
        details: { context: name },
        remedies: ['choose another context: docker context use default', processRuntimeAdvice],
      },
    );
  };
  const id = createHash('sha256').update(name).digest('hex');
  const file = join(configDir, 'contexts', 'meta', id, 'meta.json');
  const { Host: address = '', SkipTLSVerify: skipsTlsVerify = false } = readContextEndpoint(
    file,
    reject,
  );
  if (!supportedAddressPattern.test(address))
    reject(`points to ${address || 'no address'}: ${supportedSchemesMessage}`);
  const certDir = join(configDir, 'contexts', 'tls', id, 'docker');
  const tls = existsSync(certDir) && {
    [skipsTlsVerify ? 'DOCKER_TLS' : 'DOCKER_TLS_VERIFY']: '1',
    DOCKER_CERT_PATH: certDir,
  };
  const version = environment['DOCKER_API_VERSION'];
  const settings = { ...(version && { DOCKER_API_VERSION: version }), ...tls };
  const hasSettings = Object.keys(settings).length > 0;
  return { source: `context "${name}"`, address, settings: hasSettings ? settings : undefined };
}

type ContextEndpoint = { readonly Host?: string; readonly SkipTLSVerify?: boolean };

function readContextEndpoint(file: string, reject: (reason: string) => never): ContextEndpoint {
  try {
    const meta = JSON.parse(readDockerCliFile(file)) as {
      readonly Endpoints?: { readonly docker?: ContextEndpoint };
    };
    return meta.Endpoints?.docker ?? {};
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    const isMissing = systemErrorCode(error) === 'ENOENT';
    return reject(isMissing ? 'does not exist' : `cannot be read from ${file}`);
  }
}

/**
 * Returns the name of the context that config.json selects. Like Docker, ignores a config.json that cannot be
 * read or parsed.
 */
function readCurrentContext(configDir: string): string | undefined {
  try {
    const text = readDockerCliFile(join(configDir, 'config.json'));
    return (JSON.parse(text) as { readonly currentContext?: string }).currentContext;
  } catch (error) {
    // Do not ignore a file that is too large to read, because it may be valid and select a different daemon.
    if (error instanceof ClusterError) throw error;
    return undefined;
  }
}
