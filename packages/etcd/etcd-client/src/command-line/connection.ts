// Connection helpers shared by the v2 and v3 etcdctl: SRV discovery and the parsing of "user:password".
import { resolveSrv } from 'node:dns/promises';
import { bracketHost, errorMessage, systemErrorCode } from '@corral/kit';
import type { Io } from './io.js';

/**
 * Looks up client URLs in the SRV records of `domain`. `service` is an optional suffix of the SRV
 * service name. Rejects if both lookups (TLS and plain) fail.
 */
export async function discoverEndpoints(
  domain: string,
  resolve: NonNullable<Io['resolveSrv']> = resolveSrv,
  service = '',
): Promise<readonly string[]> {
  const endpoints: string[] = [];
  const failures: string[] = [];
  const suffix = service === '' ? '' : `-${service}`;
  for (const [name, scheme] of [
    ['etcd-client-ssl', 'https'],
    ['etcd-client', 'http'],
  ] as const) {
    const srvName = `_${name}${suffix}._tcp.${domain}`;
    try {
      for (const { name: target, port } of await resolve(srvName)) {
        const host = target.replace(/\.$/, '');
        endpoints.push(`${scheme}://${bracketHost(host)}:${port}`);
      }
    } catch (error) {
      const isNotFound = ['ENOTFOUND', 'ENODATA'].includes(systemErrorCode(error) ?? '');
      failures.push(`lookup ${srvName}: ${isNotFound ? 'no such host' : errorMessage(error)}`);
    }
  }
  if (failures.length === 2) throw new Error(`dns lookup errors: ${failures.join(' and ')}`);
  return endpoints;
}

/**
 * Splits "user:password" at the first colon. Without a colon the password is undefined, and the
 * caller prompts for it.
 */
export function splitUserPassword(text: string): {
  readonly user: string;
  readonly password: string | undefined;
} {
  const colon = text.indexOf(':');
  if (colon < 0) return { user: text, password: undefined };
  return { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
