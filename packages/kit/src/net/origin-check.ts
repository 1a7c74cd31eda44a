// Rejects cross-origin requests, and requests for an unknown host name. The host check prevents DNS
// rebinding, in which a malicious page points its own domain at this machine. By default, only IP
// addresses and localhost names are accepted (RFC 6454; RFC 6761, 6.3).
import { isIP } from 'node:net';
import { unbracketHost } from './hosts.js';

type OriginHeaders = {
  readonly host?: string | undefined;
  readonly origin?: string | undefined;
};

const defaultAllowHostHint = (name: string): string => `start it with --allow-host ${name}`;

/**
 * Returns the reason for rejecting a request, or undefined if it is allowed. `allowedHosts` lists
 * additional host names to accept. `formatHint` builds the advice that is shown for a rejected host
 * name.
 */
export function checkHostAndOrigin(
  { host, origin }: OriginHeaders,
  allowedHosts: readonly string[],
  formatHint: (name: string) => string = defaultAllowHostHint,
): string | undefined {
  const requestedUrl = URL.parse(`http://${host ?? ''}`);
  if (requestedUrl === null) return 'the request has no valid Host header';
  const name = unbracketHost(requestedUrl.hostname);
  const isAlwaysAllowed = isIP(name) !== 0 || /(^|\.)localhost$/.test(name);
  if (!isAlwaysAllowed && !allowedHosts.some((allowed) => allowed.toLowerCase() === name)) {
    return `the host name ${name} is not allowed by this server: ${formatHint(name)}`;
  }
  // The scheme is ignored, because a reverse proxy may terminate TLS.
  if (origin === undefined || URL.parse(origin)?.host === requestedUrl.host) return undefined;
  return 'cross-origin requests are not allowed';
}
