// Parses the endpoints of an external cluster, as the user types them.
import { ClusterError, withoutPassword } from '@corral/kit';

export const remedy =
  'use one URL for each member: --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379';

/** As in etcdctl, `isTls` supplies a missing scheme. Throws `ClusterError` E_USAGE for an invalid endpoint. */
export function readEndpoints(text: string, isTls: boolean): readonly string[] {
  const words = text.split(/[\s,]+/).filter((word) => word !== '');
  if (words.length === 0) throw refused('no endpoints were given');
  const urls = words.map((word) => readEndpoint(word, isTls ? 'https' : 'http'));
  const twice = urls.find((url, i) => urls.indexOf(url) !== i);
  if (twice !== undefined) throw refused(`${twice} is listed twice`);
  return urls;
}

function readEndpoint(word: string, scheme: string): string {
  const shown = withoutPassword(word);
  const whole = /^[a-z][a-z\d+.-]*:\//i.test(word) ? word : `${scheme}://${word}`;
  const url = URL.canParse(whole) ? new URL(whole) : undefined;
  if (url === undefined || !/^https?:\/\/[^/]/i.test(whole)) {
    throw refused(
      `"${shown}" is not a valid endpoint: expected http://HOST:PORT or https://HOST:PORT`,
    );
  }
  if (url.username !== '' || url.password !== '') {
    throw refused(
      `"${shown}" contains credentials, which other users could see: use ETCDCTL_USER instead`,
    );
  }
  if (url.pathname !== '/' || url.search !== '' || url.hash !== '') {
    throw refused(`"${shown}" must not have a path, query or fragment after the port`);
  }
  return url.origin;
}

function refused(message: string): ClusterError {
  return new ClusterError('E_USAGE', `--endpoints: ${message}`, { remedies: [remedy] });
}
