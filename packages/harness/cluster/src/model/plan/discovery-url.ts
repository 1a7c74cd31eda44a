// Determines which discovery service a URL in a cloud-config refers to. Does no I/O.
import type { ClusterPlan } from './cluster-plan.js';

export const publicHost = 'discovery.etcd.io';

/** Returns the token if the URL refers to the public discovery service, which the cluster emulates. */
export function parsePublicToken(text: string): string | undefined {
  const url = URL.parse(text);
  const token = url?.hostname === publicHost ? url.pathname.replaceAll('/', '') : '';
  return token === '' ? undefined : token;
}

/** Returns the URL's host if it is neither the public discovery service nor local. */
export function findExternalHost(text: string): string | undefined {
  const host = URL.parse(text)?.hostname ?? publicHost;
  const isLocal = host === publicHost || host === 'localhost' || /^(127\.|\[::1\])/.test(host);
  return isLocal ? undefined : host;
}

/** Returns the discovery URL as the cluster's nodes reach it. */
export function buildDiscoveryUrl({
  runtime,
  discoveryPort,
  token,
}: Pick<ClusterPlan, 'runtime' | 'discoveryPort' | 'token'>): string {
  return runtime === 'docker'
    ? `http://${publicHost}/${token}`
    : `http://127.0.0.1:${discoveryPort}/${token}`;
}

/** Returns the discovery URL of the members, if it is not one of the cluster's own service. */
export function findOtherDiscovery(plan: ClusterPlan): string | undefined {
  if (plan.meeting.by !== 'discovery') return undefined;
  const { url } = plan.meeting;
  const { hostname, port } = URL.parse(url) ?? {};
  return hostname === publicHost || port === String(plan.discoveryPort) ? undefined : url;
}
