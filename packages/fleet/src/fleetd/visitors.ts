// Decides who may ask over the network. Any page that a browser shows can send requests to this machine, also under a name of
// its own that it lets mean this machine. Programs send no origin, and ask by an address or a name of the machine.
import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { hostname, networkInterfaces } from 'node:os';
import { refusalOfVisit } from '@corral/kit';
import { refusal } from '../api/resource.js';

/** Files and facts of this machine that tell its names. */
export type NameSources = {
  readonly hostname: string;
  readonly addresses: readonly string[];
  /** hosts(5) */
  readonly hosts: string;
  /** resolv.conf(5) */
  readonly resolver: string;
};

/** Refuses pages of other origins, and hosts that are not this machine. */
export function guarded(handler: RequestListener, sources = sourcesHere): RequestListener {
  return (request, response) => {
    // Browsers always name the host; old programs may not.
    const { host = 'localhost', origin } = request.headers;
    const name = host.replace(/:\d+$/, '').toLowerCase();
    const why = refusalOfVisit({ host, origin }, isOwnName(name, sources) ? [name] : [], cureOf);
    if (why === undefined) {
      handler(request, response);
      return;
    }
    response.writeHead(403, { 'Content-Type': 'application/json', Connection: 'close' });
    response.end(JSON.stringify(refusal(403, why).json));
  };
}

const cureOf = (name: string): string =>
  `use its IP address, or add the name ${name} for that address to its /etc/hosts`;

function isOwnName(name: string, sources: () => NameSources): boolean {
  // Nobody outside can let these mean anything: no such domains are sold. The second are those of nodes.
  if (!name.includes('.') || name.endsWith('.corral')) return true;
  const { hostname, addresses, hosts, resolver } = sources();
  const own = hostname.toLowerCase();
  const domains = wordsOf(resolver).flatMap(([key = '', ...values]) =>
    ['search', 'domain'].includes(key) ? values : [],
  );
  const named = wordsOf(hosts).flatMap(([address = '', ...names]) =>
    address.startsWith('127.') || addresses.includes(address) ? names : [],
  );
  return [own, ...domains.map((domain) => `${own}.${domain}`), ...named].includes(name);
}

function wordsOf(text: string): readonly (readonly string[])[] {
  const lines = text.toLowerCase().split('\n');
  return lines.map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
}

function sourcesHere(): NameSources {
  return {
    hostname: hostname(),
    addresses: Object.values(networkInterfaces()).flatMap((all = []) =>
      all.map(({ address }) => address),
    ),
    hosts: textOf('/etc/hosts'),
    resolver: textOf('/etc/resolv.conf'),
  };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
