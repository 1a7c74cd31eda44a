// Host handling for URLs and TLS, and settings shared by all servers that listen for clients. An
// IPv6 address needs brackets in a URL, and is not a valid server name in TLS.
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import type { PeerCertificate } from 'node:tls';

/**
 * The requested length of the accept queue. The kernel caps it at somaxconn, which is what Go's
 * servers use. With Node's default of 511, clients in a large burst wait for seconds or give up.
 */
export const listenBacklog = 65_535;

const throwNoCompiler = (): never => {
  throw new Error('this server compiles no schemas: give it compilers first');
};

/**
 * A value for Fastify's `schemaController` option that avoids loading its schema compilers. They
 * take longer to load than Fastify itself, and none of our routes has a schema.
 */
export const noSchemaController = {
  compilersFactory: { buildValidator: throwNoCompiler, buildSerializer: throwNoCompiler },
};

export function bracketHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

export function unbracketHost(hostname: string): string {
  return hostname.replace(/^\[|\]$/g, '');
}

/**
 * Returns TLS options that verify the server's certificate against `host`, whichever address is
 * actually dialed. With `skipVerify`, any certificate is accepted.
 */
export function serverIdentityOptions(
  host: string,
  skipVerify = false,
): {
  readonly servername: string;
  readonly checkServerIdentity: (host: string, certificate: PeerCertificate) => Error | undefined;
  readonly rejectUnauthorized?: false;
} {
  return {
    // An IP address must not be sent as the SNI name (RFC 6066). It is only checked against the
    // certificate.
    servername: isIP(host) === 0 ? host : '',
    checkServerIdentity: (_dialedHost, certificate) => checkServerIdentity(host, certificate),
    ...(skipVerify ? { rejectUnauthorized: false } : {}),
  };
}

/**
 * Returns the key that identifies a client for per-client limits. For IPv6 the key is the /64
 * prefix, because one client typically owns all addresses in it (RFC 4291, 2.5.4).
 */
export function clientNetworkKey(address = ''): string {
  if (!address.includes(':') || address.startsWith('::ffff:')) return address;
  const [leadingGroups = [], trailingGroups = []] = address
    .split('::')
    .map((part) => part.split(':'));
  const zeros = Array.from({ length: 8 - leadingGroups.length - trailingGroups.length }, () => '0');
  return [...leadingGroups, ...zeros, ...trailingGroups].slice(0, 4).join(':');
}
