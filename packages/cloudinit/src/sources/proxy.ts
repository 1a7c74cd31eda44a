// Selects the HTTP proxy for a URL from the same environment variables that Go programs read. (Go,
// net/http, ProxyFromEnvironment)
import { unbracketed } from '@corral/kit';

export function proxyFrom(
  environment: Readonly<Record<string, string | undefined>>,
): (target: URL) => string | undefined {
  // An empty variable counts as unset.
  const read = (name: string): string =>
    [name, name.toLowerCase()].map((one) => environment[one] ?? '').find((one) => one !== '') ?? '';
  const exceptions = read('NO_PROXY')
    .split(',')
    .map((one) => one.trim().toLowerCase());
  return (target) => {
    const proxy = read(target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
    const host = unbracketed(target.hostname).toLowerCase();
    // Loopback addresses never use a proxy.
    const isHere = host === 'localhost' || host === '::1' || host.startsWith('127.');
    const port = target.port === '' ? (target.protocol === 'https:' ? '443' : '80') : target.port;
    const isDirect = isHere || exceptions.some((one) => covers(one, host, port));
    return proxy === '' || isDirect ? undefined : proxy;
  };
}

/** An entry such as `example.com` also matches its subdomains, and `*` matches every host. */
function covers(exception: string, host: string, port: string): boolean {
  if (exception === '' || exception === '*') return exception === '*';
  const [, name = exception, onlyPort = port] = /^(.*[^:]):(\d+)$/.exec(exception) ?? [];
  const domain = unbracketed(name).replace(/^\.+/, '');
  return onlyPort === port && (host === domain || host.endsWith(`.${domain}`));
}
