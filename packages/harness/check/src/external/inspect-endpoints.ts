// Discovers which servers are behind the endpoints of an external cluster, using only reads.
import { HttpTransport, explainMissingV2 } from '@corral/etcd-client';
import type { HttpResponse } from '@corral/etcd-client';
import { ClusterError, errorMessage } from '@corral/kit';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import { openProbe } from './probe.js';
import type { Member } from './probe.js';

const requestTimeoutMs = 3_000;

/** What an endpoint reports about itself and its cluster. The IDs are hexadecimal. */
export type MemberIdentity = {
  readonly clusterId: string;
  readonly memberId: string;
  readonly members: readonly Member[];
};

export type EndpointInfo = {
  readonly url: string;
  readonly version: string;
  readonly isProxy: boolean;
  /** For each API, the endpoint's identity, or the reason why that API could not be queried. */
  readonly apis: Readonly<Record<ApiName, MemberIdentity | string>>;
};

/**
 * Queries the version and identity of the server at each URL. Throws `ClusterError` E_FAILED that names each
 * endpoint at which no etcd responds.
 */
export async function inspectEndpoints(
  urls: readonly string[],
  access: StoreAccess,
): Promise<readonly EndpointInfo[]> {
  const results = await Promise.all(urls.map((url) => inspectEndpoint(url, access)));
  const reasons = new Set(results.filter((result) => typeof result === 'string'));
  if (reasons.size === 0) return results.filter((result) => typeof result !== 'string');
  const failures = [...reasons].map(
    (reason) => `${urls.filter((_, i) => results[i] === reason).join(' ')}: ${reason}`,
  );
  throw new ClusterError('E_FAILED', failures.join('; '), {
    remedies: ['correct --endpoints, or omit members that are down'],
  });
}

/** Queries the version and identity of one server. Returns an error message if no etcd responds at `url`. */
async function inspectEndpoint(url: string, access: StoreAccess): Promise<EndpointInfo | string> {
  const transport = new HttpTransport({ ...access, dialTimeoutMs: requestTimeoutMs });
  try {
    const response = await get(transport, url, '/version');
    if (response instanceof Error) return explainEndpointError(url, response.message);
    const version = /"etcdserver" *: *"([^"]+)"/.exec(response.body)?.[1];
    if (version === undefined)
      return explainEndpointError(url, `${response.status} ${response.body.trim()}`);
    const proxy = await get(transport, url, '/v2/config/local/proxy');
    const isProxy = !(proxy instanceof Error) && proxy.status === 200;
    const [v2, v3] = await Promise.all([identify('v2', url, access), identify('v3', url, access)]);
    const reason = typeof v2 === 'string' ? await explainMissingV2(transport, url) : undefined;
    return { url, version, isProxy, apis: { v2: reason ?? v2, v3 } };
  } finally {
    transport.close();
  }
}

async function get(
  transport: HttpTransport,
  url: string,
  path: string,
): Promise<HttpResponse | Error> {
  const response = await transport.exchange(url, {
    method: 'GET',
    path,
    timeoutMs: requestTimeoutMs,
  });
  return response.ok ? response.answer : response.failure.error;
}

async function identify(
  api: ApiName,
  url: string,
  access: StoreAccess,
): Promise<MemberIdentity | string> {
  const probe = openProbe(api, url, access);
  try {
    const { id: clusterId, members } = await probe.fetchCluster();
    const { memberId } = await probe.fetchStatus();
    return { clusterId, memberId, members };
  } catch (error) {
    return errorMessage(error);
  } finally {
    probe.close();
  }
}

const errorHints: readonly (readonly [RegExp, string])[] = [
  [/HTTP request to an HTTPS server/i, 'the server uses TLS: use https://'],
  [
    /wrong version number|packet length too long|before secure TLS/i,
    'the server does not use TLS: use http://',
  ],
  [
    /self.signed certificate|unable to (verify|get)/i,
    'the server certificate is signed by an unknown authority: pass the CA certificate with --cacert',
  ],
  [
    /certificate required|bad certificate|handshake failure/i,
    'the server requires a client certificate: pass --cert and --key',
  ],
  [/ENOTFOUND|EAI_AGAIN/, 'no such host'],
  [/dial timed out|EHOSTUNREACH|ENETUNREACH/, 'the host is unreachable'],
  [
    /no response within/,
    'the server accepts connections but does not respond; it may be a member that is waiting for its peers',
  ],
];

/**
 * Turns a connection error into a message for the user. Returns one sentence without a final period, with
 * advice if `message` suggests a fix.
 */
export function explainEndpointError(url: string, message: string): string {
  const { port, protocol } = new URL(url);
  const advice = errorHints.find(([pattern]) => pattern.test(message))?.[1];
  if (advice !== undefined) return advice;
  if (/ECONNREFUSED/.test(message)) {
    const hint =
      port === ''
        ? `; without a port, ${protocol}// uses port ${defaultPorts[protocol] ?? ''}, but etcd usually listens on 2379`
        : '';
    return `connection refused${hint}`;
  }
  if (/^\d{3} /.test(message))
    return `not an etcd server: the response was "${message.slice(0, 80)}"`;
  return message;
}

const defaultPorts: Readonly<Record<string, string>> = { 'http:': '80', 'https:': '443' };
