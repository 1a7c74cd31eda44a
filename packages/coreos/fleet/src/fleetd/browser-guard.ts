// Protects the TCP API from web pages. Any page in a browser can send requests to this machine,
// even under the page's own domain through DNS rebinding. Legitimate clients send no Origin header,
// and put one of this machine's addresses or names in the Host header.
import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { hostname, networkInterfaces } from 'node:os';
import { checkHostAndOrigin } from '@corral/kit';
import { errorResponse } from '../api/resource.js';

/** The files and system information from which this machine's names are derived. */
type NameSources = {
  readonly hostname: string;
  readonly addresses: readonly string[];
  /** The contents of hosts(5). */
  readonly hosts: string;
  /** The contents of resolv.conf(5). */
  readonly resolver: string;
};

/** Rejects cross-origin requests, and requests whose Host is not this machine. */
export function withBrowserGuard(
  handler: RequestListener,
  sources = readLocalNameSources,
): RequestListener {
  return (request, response) => {
    // Browsers always send a Host header, but old programs may not.
    const { host = 'localhost', origin } = request.headers;
    const name = host.replace(/:\d+$/, '').toLowerCase();
    const reason = checkHostAndOrigin(
      { host, origin },
      isLocalName(name, sources) ? [name] : [],
      formatRemedy,
    );
    if (reason === undefined) {
      handler(request, response);
      return;
    }
    response.writeHead(403, { 'Content-Type': 'application/json', Connection: 'close' });
    response.end(JSON.stringify(errorResponse(403, reason).json));
  };
}

const formatRemedy = (name: string): string =>
  `use its IP address, or add the name ${name} for that address to its /etc/hosts`;

function isLocalName(name: string, sources: () => NameSources): boolean {
  // An attacker cannot point a dotless name at this machine, because it cannot be registered in
  // public DNS. The same goes for the .corral names that nodes use.
  if (!name.includes('.') || name.endsWith('.corral')) return true;
  const { hostname, addresses, hosts, resolver } = sources();
  const localHostname = hostname.toLowerCase();
  const domains = parseFields(resolver).flatMap(([key = '', ...values]) =>
    ['search', 'domain'].includes(key) ? values : [],
  );
  const hostsFileNames = parseFields(hosts).flatMap(([address = '', ...names]) =>
    address.startsWith('127.') || addresses.includes(address) ? names : [],
  );
  return [
    localHostname,
    ...domains.map((domain) => `${localHostname}.${domain}`),
    ...hostsFileNames,
  ].includes(name);
}

function parseFields(text: string): readonly (readonly string[])[] {
  const lines = text.toLowerCase().split('\n');
  return lines.map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
}

function readLocalNameSources(): NameSources {
  return {
    hostname: hostname(),
    addresses: Object.values(networkInterfaces()).flatMap((entries = []) =>
      entries.map(({ address }) => address),
    ),
    hosts: readFileOrEmpty('/etc/hosts'),
    resolver: readFileOrEmpty('/etc/resolv.conf'),
  };
}

function readFileOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
