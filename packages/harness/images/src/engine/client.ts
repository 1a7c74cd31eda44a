// Creates dockerode's clients, and corrects what its transport, docker-modem, gets wrong: it never settles a
// request whose response is cut short, it reaches a TCP address through the deprecated `url.parse`, it uses
// Node's global agent, which NODE_USE_ENV_PROXY=1 points at a proxy, and it formats debug messages that are off.
import { existsSync } from 'node:fs';
import { Agent, IncomingMessage } from 'node:http';
import type { ClientRequest } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import type Docker from 'dockerode';
import { ClusterError, createHttpsAgent, systemErrorCode, unbracketHost } from '@corral/kit';
import { readDockerCliFile } from './docker-cli-files.js';
import type { EngineEndpoint, EngineSettings } from './endpoints.js';
import { loadDockerode } from './load-dockerode.js';
import { delayCopiesUntilCleanup } from './podman-copies.js';

type ClientFactory = {
  /** Returns a client for the first requests, which rejects with system errors. */
  createProbe(timeoutMs: number): Docker;
  /** Returns a client without a timeout. If its connection fails, it rejects with ClusterError E_NO_DOCKER. */
  createClient(apiVersion: string, isPodman: boolean): Docker;
};

/** Node's types omit `addRequest`, through which each request reaches its agent. */
type RequestAgent = Agent & { addRequest(request: ClientRequest, options: object): void };

/** The options of Node's global agent. */
const poolOptions = { keepAlive: true, timeout: 5_000 };

/** The clients of one factory share their connections. */
export function createClientFactory({ address, settings = {} }: EngineEndpoint): ClientFactory {
  const DockerClient = loadDockerode();
  const { agent, ...transport } = address.startsWith('unix://')
    ? { agent: new Agent(poolOptions), socketPath: address.slice('unix://'.length) }
    : createTcpTransport(address, settings);
  // docker-modem listens for the errors of a request, but not for those of its response.
  interceptRequests(agent, (request) =>
    request.once('response', (response) =>
      response.once('error', (error) => request.emit('error', error)),
    ),
  );
  // docker-modem formats the options of each request to any depth, which would include every open connection.
  Object.assign(agent, { [inspect.custom]: () => '[Agent]' });
  // Unused options are empty, because dockerode fills in missing ones from DOCKER_HOST.
  const unused = { host: '', port: '', ca: '', cert: '', key: '', pathPrefix: '' };
  const options = { ...unused, protocol: 'http' as const, ...transport, agent };
  return {
    createProbe: (timeout) => new DockerClient({ ...options, timeout }),
    createClient(apiVersion, isPodman) {
      const docker = new DockerClient({ ...options, version: `v${apiVersion}` });
      translateConnectionErrors(docker, address);
      if (isPodman) delayCopiesUntilCleanup(docker);
      return docker;
    },
  };
}

/** docker-modem parses no URL for a Unix socket, so it gets a placeholder for one, which the agent replaces. */
function createTcpTransport(
  address: string,
  settings: EngineSettings,
): { readonly agent: Agent; readonly socketPath: string; readonly protocol: 'http' | 'https' } {
  const { hostname, port: portText } = new URL(address);
  const verifiesTls = settings['DOCKER_TLS_VERIFY'] !== undefined;
  const isTls = verifiesTls || settings['DOCKER_TLS'] !== undefined;
  const port = portText === '' ? (isTls ? 2376 : 2375) : Number(portText);
  // An agent's own options override those of a request.
  const options = { ...poolOptions, host: unbracketHost(hostname), port, socketPath: undefined };
  const agent = isTls
    ? createHttpsAgent({
        ...options,
        ...readTlsFiles(settings),
        ...(!verifiesTls && { rejectUnauthorized: false }),
      })
    : new Agent(options);
  // The agent also verifies the daemon's certificate against this header.
  interceptRequests(agent, (request) => request.setHeader('Host', `${hostname}:${port}`));
  return { agent, socketPath: address, protocol: isTls ? 'https' : 'http' };
}

function readTlsFiles({ DOCKER_CERT_PATH: dir = '' }: EngineSettings): Record<string, string> {
  const readPem = (name: string): string => {
    const file = join(dir, name);
    return dir !== '' && existsSync(file) ? readDockerCliFile(file) : '';
  };
  return { ca: readPem('ca.pem'), cert: readPem('cert.pem'), key: readPem('key.pem') };
}

function interceptRequests(agent: Agent, onRequest: (request: ClientRequest) => void): void {
  const addRequest = (agent as RequestAgent).addRequest.bind(agent);
  (agent as RequestAgent).addRequest = (request, options) => {
    onRequest(request);
    addRequest(request, options);
  };
}

/** Covers the errors of requests and of streamed responses. Every method of dockerode calls `dial`. */
function translateConnectionErrors({ modem }: Docker, address: string): void {
  const dial = modem.dial.bind(modem);
  modem.dial = (options, callback = () => undefined) => {
    const { method = '', path, file, abortSignal } = options;
    const translate = (error: Error): Error =>
      abortSignal?.aborted === true || !isConnectionError(error)
        ? error
        : new ClusterError(
            'E_NO_DOCKER',
            `the connection to the Docker daemon at ${address} failed during ${method} ${path.replace(/\?.*/, '')} (${systemErrorCode(error)})`,
            { cause: error, remedies: ['docker version  # check that the daemon responds'] },
          );
    // docker-modem would wait forever for the end of a body that has already failed.
    if (file instanceof Readable && file.errored !== null) {
      callback(file.errored, null);
      return;
    }
    dial(options, (error, response) => {
      if (response instanceof IncomingMessage) {
        const destroy = response.destroy.bind(response);
        // A pipeline also destroys its source with the errors of later streams, but then the socket is still open.
        response.destroy = (cause) =>
          destroy(
            cause && !response.complete && response.socket.destroyed ? translate(cause) : cause,
          );
      }
      callback(error && translate(error), response);
    });
  };
}

function isConnectionError(error: NodeJS.ErrnoException): boolean {
  return error.syscall === 'connect' || error.code === 'ECONNRESET' || error.code === 'EPIPE';
}
