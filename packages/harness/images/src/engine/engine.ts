// Connects to the Docker daemon, checks that it responds and is usable, and translates its errors.
// This is the only module that opens a connection, and it loads dockerode on demand.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import type Docker from 'dockerode';
import {
  ClusterError,
  errorMessage,
  currentUserId,
  shellQuote,
  systemErrorCode,
} from '@corral/kit';
import { queryMinApiVersion, queryVersions } from './engine-version.js';
import type { EngineVersions } from './engine-version.js';
import { isLinuxHost, processRuntimeAdvice } from './host-system.js';
import { candidateEndpoints } from './endpoints.js';
import type { EngineEndpoint, EngineSettings } from './endpoints.js';

export type Engine = {
  readonly docker: Docker;
  /** The daemon's address, such as unix:///var/run/docker.sock or tcp://HOST:PORT. */
  readonly address: string;
  /** The TLS and API version settings needed to reconnect to `address`, or `undefined` if there are none. */
  readonly settings?: EngineSettings | undefined;
  readonly version: string;
  readonly apiVersion: string;
  readonly isPodman: boolean;
  /**
   * Whether the daemon runs on this machine, so that its published ports are reachable. It may still
   * have a file system and networks of its own. See engine-info.ts.
   */
  readonly isLocal: boolean;
};

type Environment = Readonly<Record<string, string | undefined>>;

type FailedAttempt = EngineEndpoint & { readonly error: Error };

/**
 * The oldest Docker API version that Corral supports. It is the first with private cgroup namespaces (Docker
 * 20.10).
 */
const apiVersionMin = '1.41';
const connectTimeoutMs = 5_000;

/**
 * Connects to the first of `candidateEndpoints` that responds. Throws ClusterError E_NO_DOCKER,
 * E_DOCKER_PERMISSION or E_DOCKER_OLD.
 */
export async function connectEngine(environment: Environment): Promise<Engine> {
  const endpoints = candidateEndpoints(environment);
  const attempts: FailedAttempt[] = [];
  for (const endpoint of endpoints) {
    try {
      return await connectTo(endpoint);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      attempts.push({ ...endpoint, error: error as Error });
    }
  }
  throw createConnectError(attempts, environment);
}

/** Like `connectEngine`, but returns the ClusterError instead of throwing it. */
export async function findEngine(
  environment: Environment,
): Promise<
  | { readonly engine: Engine; readonly error?: undefined }
  | { readonly engine?: undefined; readonly error: ClusterError }
> {
  try {
    return { engine: await connectEngine(environment) };
  } catch (error) {
    if (error instanceof ClusterError) return { error };
    throw error;
  }
}

/** Returns the HTTP status of a Docker API error, or `undefined` if there was no response. */
export function engineStatusCode(error: unknown): number | undefined {
  const status = (error as { readonly statusCode?: unknown } | null)?.statusCode;
  return typeof status === 'number' ? status : undefined;
}

export function engineErrorMessage(error: unknown): string {
  const { json } = (error ?? {}) as { readonly json?: { readonly message?: string } };
  // The error of a streamed response has no `json`, so strip dockerode's "(HTTP code ...)" prefix
  // from its message.
  return (
    json?.message ??
    errorMessage(error)
      .replace(/^\(HTTP code \d+\) [a-z ]+ - /, '')
      .trim()
  );
}

async function connectTo(endpoint: EngineEndpoint): Promise<Engine> {
  const { address, settings } = endpoint;
  // Check the socket first, to avoid loading dockerode when there is none.
  if (address.startsWith('unix://')) {
    accessSync(address.slice('unix://'.length), constants.R_OK | constants.W_OK);
  }
  const { createClientFactory } = await import('./client.js');
  const factory = createClientFactory(endpoint);
  // Only the initial version check has a timeout. Later requests may take as long as they need.
  const probeClient = factory.createProbe(connectTimeoutMs);
  const versions = await queryVersions(probeClient);
  const { version, apiVersion, isPodman } = versions;
  checkMinVersion(address, versions);
  // Always send an API version. Without one, the daemon uses its newest version and reports the
  // request as deprecated.
  const requestedApiVersion = settings?.['DOCKER_API_VERSION'] ?? apiVersion;
  if (requestedApiVersion !== apiVersion)
    checkRequestedApiVersion(requestedApiVersion, versions, await queryMinApiVersion(probeClient));
  return {
    docker: factory.createClient(requestedApiVersion, isPodman),
    address,
    settings,
    version,
    apiVersion,
    isPodman,
    isLocal: isLocalAddress(address),
  };
}

function checkMinVersion(address: string, { version, apiVersion }: EngineVersions): void {
  if (compareVersions(apiVersion, apiVersionMin) < 0) {
    throw new ClusterError(
      'E_DOCKER_OLD',
      `the Docker daemon at ${address} is version ${version} (API ${apiVersion}), but Corral ` +
        `needs 20.10 (API ${apiVersionMin}) or later for private cgroup namespaces`,
      { remedies: ['upgrade Docker', processRuntimeAdvice] },
    );
  }
}

/**
 * Throws ClusterError E_DOCKER_OLD if DOCKER_API_VERSION is invalid or unsupported. Without this check, the
 * daemon would reject every later request with a message that does not mention the variable.
 */
function checkRequestedApiVersion(
  requested: string,
  versions: EngineVersions,
  daemonMin = apiVersionMin,
): void {
  const { version, apiVersion, isPodman } = versions;
  const reject = (reason: string): never => {
    throw new ClusterError('E_DOCKER_OLD', `DOCKER_API_VERSION=${requested}: ${reason}`, {
      remedies: [
        `set DOCKER_API_VERSION=${apiVersion}, which this daemon supports`,
        processRuntimeAdvice,
      ],
    });
  };
  if (!/^\d+(\.\d+)+$/.test(requested)) reject(`not a valid API version (example: ${apiVersion})`);
  if (compareVersions(daemonMin, apiVersionMin) > 0 && compareVersions(requested, daemonMin) < 0)
    reject(`Docker ${version} supports ${daemonMin} or later`);
  if (compareVersions(requested, apiVersionMin) < 0)
    reject(`Corral needs ${apiVersionMin} or later`);
  // Skip this check for Podman, which is not known to reject a newer API version.
  if (!isPodman && compareVersions(requested, apiVersion) > 0)
    reject(`Docker ${version} supports ${apiVersion} at most`);
}

function isLocalAddress(address: string): boolean {
  if (address.startsWith('unix:')) return true;
  return /^(127\.\d+\.\d+\.\d+|localhost|\[::1\])$/.test(new URL(address).hostname);
}

function createConnectError(
  attempts: readonly FailedAttempt[],
  environment: Environment,
): ClusterError {
  const hasDockerHost = attempts.some(({ source }) => source === 'DOCKER_HOST');
  const tried = [
    ...(hasDockerHost ? [] : ['DOCKER_HOST (unset)']),
    ...attempts.map(
      (attempt) => `${attempt.source} ${attempt.address} (${describeFailure(attempt)})`,
    ),
  ].join(' · ');
  const deniedAttempt = attempts.find(({ error }) => systemErrorCode(error) === 'EACCES');
  if (deniedAttempt !== undefined) {
    const path = deniedAttempt.address.replace(/^unix:\/\//, '');
    const user = environment['USER'] ?? String(currentUserId());
    return new ClusterError(
      'E_DOCKER_PERMISSION',
      `${path} exists (${describeOwner(path)}), but ${user} has no permission to use it (EACCES)`,
      {
        details: { tried },
        remedies: isLinuxHost()
          ? [
              `sudo usermod -aG docker ${shellQuote(user)}  # then log in again`,
              'use rootless Docker',
              processRuntimeAdvice,
            ]
          : ['start Docker Desktop, Colima or OrbStack as this user', processRuntimeAdvice],
      },
    );
  }
  const isContext = attempts.some(({ source }) => source.startsWith('context '));
  return new ClusterError('E_NO_DOCKER', `cannot connect to a Docker daemon. Tried: ${tried}`, {
    details: { tried },
    remedies: [
      isLinuxHost() ? 'start Docker' : 'install or start Docker Desktop, Colima or OrbStack',
      ...(hasDockerHost
        ? (['unset DOCKER_HOST if it points to a daemon that no longer exists'] as const)
        : []),
      ...(isContext ? (['use another context: docker context use default'] as const) : []),
      processRuntimeAdvice,
    ],
  });
}

function describeFailure({ address, settings = {}, error }: FailedAttempt): string {
  const code = systemErrorCode(error) ?? errorMessage(error);
  if (code !== 'ECONNRESET') return code;
  const timeoutMessage = `no response within ${connectTimeoutMs / 1000} s`;
  const isPlainTcp = !address.startsWith('unix:') && settings['DOCKER_CERT_PATH'] === undefined;
  return isPlainTcp
    ? `${timeoutMessage}; if the daemon requires TLS, set DOCKER_TLS_VERIFY=1`
    : timeoutMessage;
}

function describeOwner(path: string): string {
  if (!existsSync(path)) return 'owner unknown';
  const { uid, gid, mode } = statSync(path);
  return `owner ${uid}:${gid}, mode 0${(mode & 0o777).toString(8)}`;
}

function compareVersions(a: string, b: string): number {
  const [partsA, partsB] = [a, b].map((text) => text.split('.').map(Number));
  for (let i = 0; i < 2; i += 1) {
    const difference = (partsA?.[i] ?? 0) - (partsB?.[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
