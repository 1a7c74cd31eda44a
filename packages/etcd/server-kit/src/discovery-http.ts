// Sends requests to a discovery service. As in etcd, only the discovery settings select a proxy,
// and HTTP_PROXY is ignored.
import { sendHttpRequest } from '@corral/kit/http';
import type { DialMap } from '@corral/kit';

export type DiscoveryHttpOptions = {
  readonly dialMap: DialMap;
  /** Returns the certificates to trust for https. Called only once. */
  readonly trusted: () => readonly string[];
  /** The proxy as host:port or a URL, optionally with a user and password. */
  readonly proxy: string | undefined;
};

export type DiscoveryRequest = {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly body?: string;
  /** No timeout if undefined. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type DiscoveryResponse = {
  readonly status: number;
  readonly etcdIndex: number;
  readonly body: string;
};

const bytesMax = 1024 * 1024;
const formHeaders = { 'Content-Type': 'application/x-www-form-urlencoded' };
const labels = { service: 'the discovery service', proxySetting: '-discovery-proxy ' };

/** Rejects with the system error or the abort reason. */
export async function sendDiscoveryRequest(
  { dialMap, trusted, proxy }: DiscoveryHttpOptions,
  { method, url, body, timeoutMs, signal: callerSignal }: DiscoveryRequest,
): Promise<DiscoveryResponse> {
  const signals = [
    callerSignal,
    timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs),
  ].filter((signal) => signal !== undefined);
  const signal = signals.length === 0 ? undefined : AbortSignal.any(signals);
  const headers = body === undefined ? {} : formHeaders;
  const response = await sendHttpRequest(
    { dialMap, trusted, words: labels, proxyFor: () => proxy },
    { method, url, headers, body, signal, bytesMax },
  );
  const etcdIndex = Number(response.headers['x-etcd-index'] ?? 0);
  return { status: response.status, etcdIndex, body: response.body.toString('utf8') };
}
