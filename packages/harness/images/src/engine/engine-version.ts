// Queries the release and API versions of a Docker daemon.
import type { IncomingMessage } from 'node:http';
import type Docker from 'dockerode';

export type EngineVersions = {
  readonly version: string;
  readonly apiVersion: string;
  /** Whether the daemon is Podman, which serves the Docker API but handles some requests differently. */
  readonly isPodman: boolean;
};

/** The part of docker-modem that dockerode's types do not declare. */
type Modem = {
  dial(
    options: object,
    callback: (error: Error | null, response: IncomingMessage | null) => void,
  ): void;
};

/**
 * Returns the daemon's release and API versions. Docker reports both versions in the headers of `/_ping`.
 * `/version` is slower, because the daemon runs other programs to serve it, so it is only the fallback for
 * other engines.
 */
export async function queryVersions(docker: Docker): Promise<EngineVersions> {
  const { server, 'api-version': apiVersion } = await fetchPingHeaders(docker.modem as Modem);
  const version = /^Docker\/(\S+)/.exec(String(server))?.[1];
  if (version !== undefined && typeof apiVersion === 'string')
    return { version, apiVersion, isPodman: false };
  const versionInfo = await docker.version();
  // An engine may omit `Components`, although the types say otherwise.
  const components = (versionInfo.Components as typeof versionInfo.Components | undefined) ?? [];
  const isPodman = components.some(({ Name: name }) => name === 'Podman Engine');
  return { version: versionInfo.Version, apiVersion: versionInfo.ApiVersion, isPodman };
}

/**
 * Returns the oldest API version that the daemon accepts. The minimum varies by release and can be
 * configured, and only `/version` reports it.
 */
export async function queryMinApiVersion(docker: Docker): Promise<string | undefined> {
  return (await docker.version()).MinAPIVersion;
}

function fetchPingHeaders(modem: Modem): Promise<IncomingMessage['headers']> {
  const statusCodes = { 200: true, 404: true };
  return new Promise((resolve, reject) => {
    const options = { path: '/_ping', method: 'GET', isStream: true, statusCodes };
    modem.dial(options, (error, response) => {
      if (error !== null) reject(error);
      // Drain the response with `resume`, because its connection would otherwise stay open.
      resolve(response?.resume().headers ?? {});
    });
  });
}
