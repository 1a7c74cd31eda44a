// Selects the HTTP proxy for a URL from the same environment variables that Go programs read. (Go,
// net/http, ProxyFromEnvironment)
import { unbracketHost } from '@corral/kit';

export function proxyFromEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
): (target: URL) => string | undefined {
  // An empty variable counts as unset.
  const readVariable = (name: string): string =>
    [name, name.toLowerCase()]
      .map((candidate) => environment[candidate] ?? '')
      .find((candidate) => candidate !== '') ?? '';
  const noProxyEntries = readVariable('NO_PROXY')
    .split(',')
    .map((entry) => entry.trim().toLowerCase());
  return (target) => {
    const proxy = readVariable(target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
    const host = unbracketHost(target.hostname).toLowerCase();
    // Loopback addresses never use a proxy.
    const isLoopback = host === 'localhost' || host === '::1' || host.startsWith('127.');
    const port = target.port === '' ? (target.protocol === 'https:' ? '443' : '80') : target.port;
    const isDirect =
      isLoopback || noProxyEntries.some((entry) => matchesNoProxy(entry, host, port));
    return proxy === '' || isDirect ? undefined : proxy;
  };
}

/**
 * Whether a NO_PROXY entry matches the host and port. `example.com` also matches its subdomains,
 * and `*` matches every host.
 */
function matchesNoProxy(entry: string, host: string, port: string): boolean {
  if (entry === '' || entry === '*') return entry === '*';
  const [, name = entry, entryPort = port] = /^(.*[^:]):(\d+)$/.exec(entry) ?? [];
  const domain = unbracketHost(name).replace(/^\.+/, '');
  return entryPort === port && (host === domain || host.endsWith(`.${domain}`));
}
