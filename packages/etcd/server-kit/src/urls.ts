// Parses the URL lists of etcd's flags. Each URL is http or https, with a host and port but no
// path. A list is comma-separated, and is trimmed and sorted (etcd 2.3, pkg/types/urls.go).
import { isIP } from 'node:net';
import { CodedError, bracketHost, unbracketHost } from '@corral/kit';

export class UrlError extends CodedError<'E_URL'> {}

/** A URL in the form that etcd's flags require: scheme://host:port. */
export type BaseUrl = string;

/** Parses a comma-separated list. Throws `UrlError` with etcd's message. */
export function parseUrls(text: string): BaseUrl[] {
  const parts = text.split(',').map((part) => part.trim());
  if (parts.length === 0 || parts.every((part) => part === '')) {
    throw new UrlError('E_URL', 'no valid URLs given');
  }
  return parts.map(parseUrl).sort();
}

/** Throws `UrlError` with etcd's message. */
export function parseUrl(text: string): BaseUrl {
  const match = /^([a-z][a-z0-9+.-]*):\/\/([^/?#]*)([^?#]*)/i.exec(text);
  const [, rawScheme = '', authority = '', path = ''] = match ?? [];
  const scheme = rawScheme.toLowerCase();
  if (match === null || (scheme !== 'http' && scheme !== 'https')) {
    throw new UrlError('E_URL', `URL scheme must be http or https: ${text}`);
  }
  if (!/^(\[[0-9a-f:.]*(%25[\w.~-]+)?\]|[^:@[\]%\s"<>\\^`{|}]*):\d{1,5}$/i.test(authority)) {
    throw new UrlError('E_URL', `URL address does not have the form "host:port": ${text}`);
  }
  const port = Number(authority.slice(authority.lastIndexOf(':') + 1));
  if (port > 65_535) {
    throw new UrlError('E_URL', `URL has a port above 65535: ${text}`);
  }
  if (path !== '') {
    throw new UrlError('E_URL', `URL must not contain a path: ${text}`);
  }
  return `${scheme}://${authority}`;
}

/**
 * Whether etcd would listen on this URL: its host must be an IP address or `localhost` (etcd 3.6,
 * checkBindURLs).
 */
export function isBindable(url: BaseUrl): boolean {
  const host = url.replace(/^https?:\/\//, '').replace(/:\d+$/, '');
  return host === 'localhost' || isIP(unbracketHost(host)) !== 0;
}

export type ListenAddress = {
  readonly host: string;
  readonly port: number;
  readonly secure: boolean;
};

/**
 * Returns the host and port to listen on. A host name is left for the listener to resolve. As in
 * Go, an empty host means all interfaces.
 */
export function parseListenAddress(url: BaseUrl): ListenAddress {
  // Normalize the host with `URL`, and fall back to the raw host and port if `URL` rejects them. `parseUrl`
  // accepts more hosts than `URL` does, such as an empty host or an IPv6 address with a zone.
  const [, rawHost = '', rawPort = ''] = /\/\/(.*):(\d+)$/.exec(url) ?? [];
  const wsUrl = url.replace(/^https?:/, 'ws:');
  const { hostname, port } =
    rawPort === '' || URL.canParse(wsUrl)
      ? new URL(wsUrl)
      : { hostname: rawHost.replace('%25', '%'), port: rawPort };
  return {
    host: hostname === '' ? '0.0.0.0' : unbracketHost(hostname),
    port: Number(port === '' ? 80 : port),
    secure: url.startsWith('https:'),
  };
}

export function formatListenUrl({ host, port, secure }: ListenAddress): BaseUrl {
  return `${secure ? 'https' : 'http'}://${bracketHost(host)}:${port}`;
}

/** Parses `name=url,name=url2,other=url3` into a map from names to sorted URLs. */
export function parseInitialCluster(text: string): Map<string, BaseUrl[]> {
  const members = new Map<string, BaseUrl[]>();
  for (const part of text.split(',').map((entry) => entry.trim())) {
    if (part === '') continue;
    const equals = part.indexOf('=');
    const name = equals < 0 ? '' : part.slice(0, equals);
    const url = part.slice(equals + 1);
    if (equals < 0 || url === '') {
      throw new UrlError('E_URL', `Empty URL given for "${name === '' ? part : name}"`);
    }
    members.set(name, [...(members.get(name) ?? []), parseUrl(url)].sort());
  }
  return members;
}
