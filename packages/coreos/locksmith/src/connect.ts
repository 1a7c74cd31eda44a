// Creates the etcd client for locksmithctl and locksmithd, and formats connection errors.
import { ClientError, EtcdClient, defaultEndpoints, parseEndpointList } from '@corral/etcd-client';
import {
  TlsFilesError,
  createNodeDialMap,
  dialVariable,
  parseNodeAddress,
  readLazyClientTls,
  redirectEndpoints,
  resolveLocalHost,
  withoutPassword,
} from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Options } from './options.js';

export type ConnectDependencies = {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  /** The request timeout. A read divides it among the endpoints. */
  readonly timeoutMs?: number;
  /** Receives warnings, and the request trace that -debug enables. */
  readonly stderr: (text: string) => void;
};

/** This is long enough to outlast a leader election. */
const defaultTimeoutMs = 5_000;

/** Throws TlsFilesError if the certificate files are unusable. */
export function connect(
  options: Options,
  { environment, clock, stderr, timeoutMs = defaultTimeoutMs }: ConnectDependencies,
): EtcdClient {
  const files = {
    caFile: options.get('etcd-cafile'),
    certFile: options.get('etcd-certfile'),
    keyFile: options.get('etcd-keyfile'),
  };
  const { endpoints, ignoresTlsFiles } = redirectEndpoints(
    parseEndpointList(options.get('endpoint') ?? defaultEndpoints),
    environment,
    (text) => stderr(`Warning: ${text}\n`),
  );
  const dialSetting = environment[dialVariable];
  const dialMap = createNodeDialMap(environment);
  const trace = options.has('debug') ? stderr : (): undefined => undefined;
  return new EtcdClient({
    endpoints,
    timeoutMs,
    clock,
    dialMap: (host) => dialMap(resolveLocalHost(host, parseNodeAddress(dialSetting))),
    username: options.get('etcd-username'),
    password: options.get('etcd-password'),
    ...(ignoresTlsFiles ? {} : readLazyClientTls(files, environment)),
    onRequest: (endpoint, { method, path }) =>
      trace(`${method} ${withoutPassword(endpoint)}${path}\n`),
  });
}

/** Explains a failure to connect, or returns undefined for any other kind of error. */
export function describeConnectionError(error: unknown): string | undefined {
  if (error instanceof TlsFilesError) return error.message;
  if (!(error instanceof ClientError) || error.code !== 'E_NO_ENDPOINT') return undefined;
  const attempts = (error.details['tried'] ?? []) as readonly string[];
  const reasons = attempts.map((attempt) => `\n  ${withoutPassword(attempt)}`).join('');
  return `client: etcd cluster is unavailable or misconfigured${reasons}`;
}
