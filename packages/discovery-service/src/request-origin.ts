// Reconstructs the origin at which a client reached the service. A listen address would not do: it
// may be a wildcard, be missing from the certificate, or be hidden behind a reverse proxy. The
// headers need no authentication, because the result goes only to the client that sent them.
import type { IncomingMessage } from 'node:http';
import { bracketHost } from '@corral/kit';

const authorityPattern = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i;

/** Returns SCHEME://HOST[:PORT]. Malformed headers are ignored. */
export function requestOrigin({ headers, socket }: IncomingMessage): string {
  // In a chain of proxies, the first entry of each header describes the client's own request.
  const firstEntry = (name: string): string => String(headers[name] ?? '').replace(/\s*,.*/, '');
  const forwarded = (name: string): string =>
    new RegExp(`(?:^|;)\\s*${name}="?([^";]*)`, 'i').exec(firstEntry('forwarded'))?.[1] ?? '';
  const scheme =
    [forwarded('proto'), firstEntry('x-forwarded-proto')]
      .map((text) => text.toLowerCase())
      .find((text) => text === 'http' || text === 'https') ??
    ('encrypted' in socket ? 'https' : 'http');
  const host = [forwarded('host'), firstEntry('x-forwarded-host'), firstEntry('host')].find(
    (text) => authorityPattern.test(text),
  );
  if (host === undefined) {
    const address = (socket.localAddress ?? '').replace(/^::ffff:(?=\d+\.)/, '');
    return `${scheme}://${bracketHost(address)}:${socket.localPort ?? ''}`;
  }
  const port = firstEntry('x-forwarded-port');
  const isDefaultPort = port === (scheme === 'https' ? '443' : '80');
  const needsPort = !isDefaultPort && authorityPattern.test(`${host}:${port}`);
  return `${scheme}://${host}${needsPort ? `:${port}` : ''}`;
}
