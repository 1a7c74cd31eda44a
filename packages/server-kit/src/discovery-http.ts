// Requests to a discovery service. Only the settings of discovery count for its proxy; HTTP_PROXY does not, as
// in etcd.
import { httpExchange } from '@corral/kit/http';
import type { DialMap } from '@corral/kit';

export type DiscoveryHttpOptions = {
  readonly dialMap: DialMap;
  /** Certificates to trust for https, asked for once. */
  readonly trusted: () => readonly string[];
  /** host:port or URL of a proxy, perhaps with user and password. */
  readonly proxy: string | undefined;
};

export type DiscoveryRequest = {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly body?: string;
  /** Milliseconds; undefined = none. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type DiscoveryAnswer = {
  readonly status: number;
  readonly etcdIndex: number;
  readonly body: string;
};

const bytesMax = 1024 * 1024;
const form = { 'Content-Type': 'application/x-www-form-urlencoded' };
const words = { service: 'the discovery service', proxySetting: '-discovery-proxy ' };

/** Rejects with the system's error, or an abort. */
export async function discoveryExchange(
  { dialMap, trusted, proxy }: DiscoveryHttpOptions,
  { method, url, body, timeoutMs, signal: given }: DiscoveryRequest,
): Promise<DiscoveryAnswer> {
  const signals = [
    given,
    timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs),
  ].filter((signal) => signal !== undefined);
  const signal = signals.length === 0 ? undefined : AbortSignal.any(signals);
  const headers = body === undefined ? {} : form;
  const answer = await httpExchange(
    { dialMap, trusted, words, proxyFor: () => proxy },
    { method, url, headers, body, signal, bytesMax },
  );
  const etcdIndex = Number(answer.headers['x-etcd-index'] ?? 0);
  return { status: answer.status, etcdIndex, body: answer.body.toString('utf8') };
}
