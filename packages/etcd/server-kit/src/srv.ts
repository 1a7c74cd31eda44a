// DNS bootstrap, in which the members of a new cluster are the targets of SRV records (RFC 2782;
// etcd 2.3 documentation, clustering.md "DNS discovery"; discovery/srv.go).
import { Resolver, lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Logger } from '@corral/kit';
import { bracketHost, errorMessage, unbracketHost } from '@corral/kit';
import type { BaseUrl } from './urls.js';
import { BootstrapError } from './bootstrap-error.js';

export type SrvRecord = { readonly name: string; readonly port: number };

/** The interface to DNS. Both methods reject if the lookup finds nothing. */
export interface DnsResolver {
  /** SRV records of `_service._tcp.domain`, in any order. */
  srv(name: string): Promise<readonly SrvRecord[]>;
  /** Resolves a host name to one address. An IP address resolves to itself. */
  address(host: string): Promise<string>;
}

type SrvOptions = {
  readonly domain: string;
  /** A suffix for the SRV service names. */
  readonly suffix?: string | undefined;
  readonly name: string;
  readonly peerUrls: readonly BaseUrl[];
  readonly names: DnsResolver;
  readonly logger: Logger;
};

const services = [
  ['etcd-server-ssl', 'https'],
  ['etcd-server', 'http'],
] as const;

/**
 * Looks up the initial cluster, and returns its peer URLs by member name. The SRV target that has
 * the address of one of `peerUrls` gets this member's name. The other members are named 0, 1, and
 * so on, which is harmless because IDs are derived from URLs. Throws `BootstrapError` if there are
 * no SRV records, or if a host in `peerUrls` does not resolve.
 */
export async function discoverClusterBySrv(options: SrvOptions): Promise<Map<string, BaseUrl[]>> {
  const { domain, suffix, name, peerUrls, names: dns, logger } = options;
  const localPeerUrls = new Map<string, BaseUrl>();
  for (const url of peerUrls) localPeerUrls.set(await resolveAdvertisedAddress(url, dns), url);
  const cluster = new Map<string, BaseUrl[]>();
  const failures: string[] = [];
  let unnamedCount = 0;
  for (const [baseService, scheme] of services) {
    const service = suffix === undefined ? baseService : `${baseService}-${suffix}`;
    const records = await dns.srv(`_${service}._tcp.${domain}`).catch((error: unknown) => {
      failures.push(`error querying DNS SRV records for _${service} ${errorMessage(error)}`);
      return [];
    });
    for (const { name: target, port } of records) {
      const host = target.replace(/\.$/, '');
      const address = await dns.address(host).catch(() => undefined);
      if (address === undefined) {
        logger.warn(`couldn't resolve host ${host}:${port} during SRV discovery`);
        continue;
      }
      const url = `${scheme}://${bracketHost(host)}:${port}`;
      const advertised = localPeerUrls.get(`${bracketHost(address)}:${port}`);
      const member = advertised === undefined ? String(unnamedCount++) : name;
      cluster.set(member, [...(cluster.get(member) ?? []), url].sort());
      logger.info(`got bootstrap from DNS for ${service} at ${url}`);
      if (advertised !== undefined && !advertised.startsWith(`${scheme}:`)) {
        logger.error(
          `bootstrap at ${url} from DNS for ${service} has scheme mismatch with expected peer ` +
            advertised,
        );
      }
    }
  }
  if (failures.length === services.length) {
    for (const failure of failures) logger.warn(failure);
    throw new BootstrapError(
      'E_DISCOVERY',
      `error setting up initial cluster: ${failures.join(', ')}. Publish one of these ` +
        `SRV records for ${domain}, or list the members with -initial-cluster`,
      { details: { domain } },
    );
  }
  return cluster;
}

/**
 * Whether two lists of URLs resolve to the same addresses, whichever host names they use (etcd 2.3,
 * pkg/netutil URLStringsEqual).
 */
export async function resolveToSameAddresses(
  a: readonly BaseUrl[],
  b: readonly BaseUrl[],
  dns: Pick<DnsResolver, 'address'>,
): Promise<boolean> {
  const resolve = async (urls: readonly BaseUrl[]): Promise<string> => {
    const resolved = urls.map(async (url) => {
      const { scheme, host, port } = splitUrl(url);
      // As in etcd, do not resolve localhost, because it means a different host on each machine.
      if (host === 'localhost') return url;
      const address = await dns.address(host).catch(() => host);
      return `${scheme}://${bracketHost(address)}:${port}`;
    });
    return (await Promise.all(resolved)).sort().join();
  };
  return (await resolve(a)) === (await resolve(b));
}

async function resolveAdvertisedAddress(url: BaseUrl, dns: DnsResolver): Promise<string> {
  const { host, port } = splitUrl(url);
  try {
    return `${bracketHost(await dns.address(host))}:${port}`;
  } catch (error) {
    throw new BootstrapError(
      'E_DISCOVERY',
      `error setting up initial cluster: couldn't resolve host ${host}:${port} during ` +
        `SRV discovery: ${errorMessage(error)}. Use a resolvable host name or an IP ` +
        'address in -initial-advertise-peer-urls',
      { cause: error, details: { url } },
    );
  }
}

function splitUrl(url: BaseUrl): { scheme: string; host: string; port: string } {
  const [, scheme = '', authority = ''] = /^(https?):\/\/(.*)$/.exec(url) ?? [];
  const colon = authority.lastIndexOf(':');
  const host = unbracketHost(authority.slice(0, colon));
  return { scheme, host, port: authority.slice(colon + 1) };
}

const queryTimeoutMs = 5_000;
const queryAttemptsMax = 2;

/**
 * Resolves names as this machine does: SRV records through DNS, and addresses through the system
 * resolver, which also reads the hosts file. If `servers` (address:port each) are given, both kinds
 * of query go to them instead.
 */
export function createSystemResolver(servers?: readonly string[]): DnsResolver {
  const resolver = new Resolver({ timeout: queryTimeoutMs, tries: queryAttemptsMax });
  if (servers !== undefined) resolver.setServers(servers);
  return {
    srv: (name) => resolver.resolveSrv(name),
    async address(host) {
      if (isIP(host) !== 0) return host;
      if (servers === undefined) return (await lookup(host, { order: 'ipv4first' })).address;
      const [first] = await resolver.resolve4(host);
      if (first === undefined) throw new Error(`no address found for ${host}`);
      return first;
    },
  };
}
