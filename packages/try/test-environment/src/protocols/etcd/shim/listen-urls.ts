// Parses and rewrites the listen URLs of an etcd that a test suite starts.
import { isIP } from 'node:net';
import { Listener, localhostAddresses, unbracketHost } from '@corral/kit';
import type { ListenAddress } from '@corral/kit';
import type { SettingOverrides, Settings } from './settings.js';

export const defaultClientUrl = 'http://localhost:2379';
const wildcardHosts = ['0.0.0.0', '[::]'];

export function readClientPorts(settings: Settings): readonly number[] {
  const urls = settings.get('listen-client-urls') ?? defaultClientUrl;
  return urls.split(',').map((url) => Number(URL.parse(url)?.port));
}

/**
 * Returns overrides that move wildcard listen URLs to 127.0.0.1 if their port cannot be bound on all addresses.
 * On Linux, that happens with etcd's default ports, which Corral's nodes use on their own addresses. On other
 * systems nothing is moved, because the port then belongs to another program, whose listener must not be
 * shadowed.
 */
export async function rewriteBlockedWildcards(settings: Settings): Promise<SettingOverrides> {
  const overrides: Record<string, string> = {};
  if (process.platform !== 'linux') return overrides;
  for (const name of ['listen-client-urls', 'listen-peer-urls']) {
    const configuredUrls = settings.get(name);
    if (configuredUrls === undefined) continue;
    const urls: string[] = [];
    for (const url of configuredUrls.split(',')) urls.push(await rewriteIfBlocked(url));
    if (urls.join() !== configuredUrls) overrides[name] = [...new Set(urls)].join();
  }
  return overrides;
}

/**
 * Returns the addresses on which the fault proxy listens in place of an etcd with these client
 * URLs. Throws if the proxy cannot serve them.
 */
export function toProxyAddresses(urls: string): readonly ListenAddress[] {
  const addresses = urls.split(',').flatMap((text) => {
    const url = URL.parse(text);
    if (url?.protocol === 'https:') throw new Error(`${text} uses TLS`);
    const port = Number(url?.port);
    const host = unbracketHost(url?.hostname ?? '');
    if (url?.protocol !== 'http:' || port === 0 || (host !== 'localhost' && isIP(host) === 0)) {
      throw new Error(`${text} is not an http URL with an IP address and a fixed port`);
    }
    if (host === 'localhost') return localhostAddresses(port);
    // For 0.0.0.0, also listen on the IPv6 loopback address. etcd would accept IPv6 connections too, like
    // every Go listener on 0.0.0.0.
    return host === '0.0.0.0'
      ? [{ host, port }, ...localhostAddresses(port).slice(1)]
      : [{ host, port }];
  });
  return [
    ...new Map(addresses.map((address) => [`${address.host} ${address.port}`, address])).values(),
  ];
}

async function rewriteIfBlocked(text: string): Promise<string> {
  const url = URL.parse(text);
  if (url === null || !wildcardHosts.includes(url.hostname)) return text;
  const port = Number(url.port);
  const isBlocked = !(await canBind('0.0.0.0', port)) && (await canBind('127.0.0.1', port));
  return isBlocked ? `${url.protocol}//127.0.0.1:${port}` : text;
}

async function canBind(host: string, port: number): Promise<boolean> {
  const listener = await Listener.open([{ host, port }]).catch(() => undefined);
  listener?.close();
  return listener !== undefined;
}
