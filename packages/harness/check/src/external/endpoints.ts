// Parses the endpoints of an external cluster, as the user types them.
import { ClusterError, withoutPassword } from '@corral/kit';

const endpointsRemedy =
  'use one URL for each member: --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379';

/**
 * Parses a list of endpoints, separated by commas or spaces, into URLs. As in etcdctl, an endpoint without a
 * scheme uses https if `isTls` is set. Throws `ClusterError` E_USAGE for an invalid endpoint.
 */
export function parseEndpoints(text: string, isTls: boolean): readonly string[] {
  const entries = text.split(/[\s,]+/).filter((entry) => entry !== '');
  if (entries.length === 0) throw createUsageError('no endpoints were given');
  const urls = entries.map((entry) => parseEndpoint(entry, isTls ? 'https' : 'http'));
  const duplicate = urls.find((url, i) => urls.indexOf(url) !== i);
  if (duplicate !== undefined) throw createUsageError(`${duplicate} is listed twice`);
  return urls;
}

function parseEndpoint(entry: string, scheme: string): string {
  const redacted = withoutPassword(entry);
  const withScheme = /^[a-z][a-z\d+.-]*:\//i.test(entry) ? entry : `${scheme}://${entry}`;
  const url = URL.parse(withScheme);
  if (url === null || !/^https?:\/\/[^/]/i.test(withScheme)) {
    throw createUsageError(
      `"${redacted}" is not a valid endpoint: expected http://HOST:PORT or https://HOST:PORT`,
    );
  }
  if (url.username !== '' || url.password !== '') {
    throw createUsageError(
      `"${redacted}" contains credentials, which other users could see: use ETCDCTL_USER instead`,
    );
  }
  if (url.pathname !== '/' || url.search !== '' || url.hash !== '') {
    throw createUsageError(`"${redacted}" must not have a path, query or fragment after the port`);
  }
  return url.origin;
}

function createUsageError(message: string): ClusterError {
  return new ClusterError('E_USAGE', `--endpoints: ${message}`, { remedies: [endpointsRemedy] });
}
