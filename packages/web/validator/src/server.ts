// Runs the validator as a standalone HTTP server.
import type { AddressInfo } from 'node:net';
import fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import {
  ClusterError,
  bracketHost,
  errorMessage,
  noSchemaController,
  systemErrorCode,
} from '@corral/kit';
import { validatorRoutes } from './routes.js';
import type { ValidatorRoutesOptions } from './routes.js';

export type ValidatorOptions = Required<ValidatorRoutesOptions> & {
  readonly host: string;
  /** If undefined, the server uses the default port, or a free one if that is in use. */
  readonly port: number | undefined;
  /** How long a client may take to send a complete request. */
  readonly requestTimeoutMs?: number;
};

export type RunningValidator = {
  readonly url: string;
  close(): Promise<void>;
};

export const defaultPort = 8088;

/** Rejects with a ClusterError (E_PORT_TAKEN or E_FAILED) if it cannot listen. */
export async function startValidator(options: ValidatorOptions): Promise<RunningValidator> {
  const { host, port = defaultPort, names: allowedHosts, requestTimeoutMs = 10_000 } = options;
  const app = fastify({
    schemaController: noSchemaController,
    forceCloseConnections: true,
    requestTimeout: requestTimeoutMs,
    http: {
      // Node applies the longer of `headersTimeout` and `requestTimeout` to the whole request, so
      // set both.
      headersTimeout: requestTimeoutMs,
      connectionsCheckingInterval: Math.min(1_000, requestTimeoutMs),
    },
  }) as unknown as FastifyInstance;
  app.setNotFoundHandler((_request, reply) => reply.code(404).send({ message: 'not found' }));
  app.register(validatorRoutes, { names: [...allowedHosts, host] });
  try {
    await listen(app, host, port);
  } catch (error) {
    const isPortInUse = systemErrorCode(error) === 'EADDRINUSE';
    if (isPortInUse && options.port === undefined) {
      await app.close();
      return startValidator({ ...options, port: 0 });
    }
    await app.close();
    throw listenError(`http://${bracketHost(host)}:${port}`, isPortInUse, error);
  }
  const address: AddressInfo | string | undefined = app.addresses()[0];
  const boundPort = typeof address === 'object' ? address.port : port;
  return {
    url: `http://${bracketHost(host)}:${boundPort}/`,
    close: () => app.close(),
  };
}

async function listen(app: FastifyInstance, host: string, port: number): Promise<void> {
  await app.listen({ host, port });
}

function listenError(url: string, isPortInUse: boolean, cause: unknown): ClusterError {
  if (!isPortInUse) {
    return new ClusterError('E_FAILED', `cannot listen on ${url}: ${errorMessage(cause)}`, {
      cause,
    });
  }
  return new ClusterError('E_PORT_TAKEN', `cannot listen on ${url}: the port is in use`, {
    cause,
    remedies: ['corral cloud-config serve  # picks a free port'],
  });
}
