// Determines which discovery service a URL in a cloud-config refers to. Does no I/O.

export const publicHost = 'discovery.etcd.io';

/** Returns the token if the URL refers to the public discovery service, which the cluster emulates. */
export function parsePublicToken(text: string): string | undefined {
  const url = tryParseUrl(text);
  const token = url?.hostname === publicHost ? url.pathname.replaceAll('/', '') : '';
  return token === '' ? undefined : token;
}

/** Returns the URL's host if it is neither the public discovery service nor local. */
export function findExternalHost(text: string): string | undefined {
  const host = tryParseUrl(text)?.hostname ?? publicHost;
  const isLocal = host === publicHost || host === 'localhost' || /^(127\.|\[::1\])/.test(host);
  return isLocal ? undefined : host;
}

function tryParseUrl(text: string): URL | undefined {
  try {
    return new URL(text);
  } catch {
    return undefined;
  }
}
