// Advice about contradictory etcd2 settings, which make etcd2 fail to start or advertise URLs that
// do not work. (etcd 2.3, etcdmain)
import { entryOf, valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';
import type { Advice } from './findings.js';
import { textOf } from './nodes.js';
import type { RuleId } from './rules.js';
import type { Source, Span } from './source.js';
import { isEverywhere, isLocal, isSamePlace, membersOf, partsOf, urlsOf } from './store-urls.js';
import type { Member, StoreUrl } from './store-urls.js';

type Store = {
  readonly section: TreeNode;
  readonly source: Source;
  readonly isProxy: boolean;
  readonly members: readonly Member[];
  readonly listenClient: readonly StoreUrl[];
  readonly listenPeer: readonly StoreUrl[];
  readonly client: readonly StoreUrl[];
  readonly peer: readonly StoreUrl[];
};

export function adviseOnStore(root: TreeNode, source: Source): Advice[] {
  const section = valueOf(valueOf(root, 'coreos'), 'etcd2');
  if (section?.kind !== 'map') return [];
  const urls = (key: string): readonly StoreUrl[] => urlsOf(section, key, source);
  const store: Store = {
    section,
    source,
    isProxy: /^(on|readonly)$/.test(textOf(section, 'proxy')),
    members: membersOf(section, source),
    listenClient: urls('listen_client_urls'),
    listenPeer: urls('listen_peer_urls'),
    client: urls('advertise_client_urls'),
    peer: urls('initial_advertise_peer_urls'),
  };
  return [
    ...adviseOnStart(store),
    ...adviseOnPorts(store),
    ...adviseOnCertificates(store),
    ...adviseOnMembers(store),
    ...(store.isProxy ? adviseOnProxy(store) : [...adviseOnName(store), ...adviseOnTold(store)]),
  ];
}

function advice(rule: RuleId, at: Span, message: string, hint?: string): Advice {
  return { rule, at, message, hint };
}

function keyAt({ section }: Store, key: string): Span {
  return entryOf(section, key)?.keyAt ?? section.at;
}

function adviseOnStart(store: Store): Advice[] {
  const { section, source, isProxy } = store;
  const ways = ['discovery', 'initial_cluster', 'discovery_srv'].filter(
    (key) => textOf(section, key) !== '',
  );
  const [first, second] = ways.map((key) => key.replaceAll('_', '-'));
  const found: Advice[] = [];
  if (second !== undefined) {
    const message = `etcd2 accepts only one of ${first} and ${second}`;
    found.push(advice('two-clusters', keyAt(store, ways[1] ?? ''), message, 'remove one of them'));
  }
  const listens = textOf(section, 'listen_client_urls') !== '';
  const isTold = textOf(section, 'advertise_client_urls') !== '';
  if (isProxy || !listens || isTold || source.text.includes('ETCD_ADVERTISE_CLIENT')) return found;
  // With discovery, a machine may become a proxy, which advertises no URL.
  const effect = ways.includes('discovery')
    ? 'advertises http://localhost:2379 to other machines'
    : 'does not start';
  const message = `without advertise-client-urls, etcd2 ${effect}`;
  const hint = 'add advertise-client-urls: http://$private_ipv4:2379';
  return [...found, advice('no-advertised-url', keyAt(store, 'listen_client_urls'), message, hint)];
}

function adviseOnPorts({ listenClient, listenPeer }: Store): Advice[] {
  const all = [...listenClient, ...listenPeer];
  return all.flatMap((url, i) => {
    const first = all.slice(0, i).findIndex((one) => isSamePlace(one, url));
    const before = all[first];
    if (before === undefined) return [];
    const isOneList = first < listenClient.length === i < listenClient.length;
    // 0.0.0.0 covers every address, so the more specific URL is the redundant one.
    const needless = isEverywhere(url) ? before : url;
    const hint = isOneList
      ? `remove ${before.text === url.text ? 'one of them' : needless.text}`
      : 'give each listener its own port';
    const message =
      before.text === url.text
        ? `${url.text} is listed twice`
        : `port ${url.port} is already used by ${before.text}`;
    return [advice('port-given-twice', url.at, message, hint)];
  });
}

function adviseOnCertificates(store: Store): Advice[] {
  const { section, source, listenClient, listenPeer, client, peer } = store;
  const check = (
    listening: readonly StoreUrl[],
    told: readonly StoreUrl[],
    prefix: '' | 'peer_',
  ): Advice[] => {
    const keys = [`${prefix}cert_file`, `${prefix}key_file`];
    const secure = listening.find(({ scheme }) => scheme === 'https');
    const isGiven = keys.every((key) => textOf(section, key) !== '');
    const variable = `ETCD_${prefix.toUpperCase()}CERT_FILE`;
    if (secure !== undefined && !isGiven && !source.text.includes(variable)) {
      const names = keys.map((key) => key.replaceAll('_', '-')).join(' and ');
      const message = `https needs ${names}: etcd2 does not start without them`;
      return [advice('https-and-http', secure.at, message, `add ${names}, or write http://`)];
    }
    return told.flatMap((url) => {
      const [own] = listening.filter(({ port }) => port === url.port);
      if (own === undefined || own.scheme === url.scheme) return [];
      const message = `this URL advertises ${url.scheme}, but port ${url.port} serves ${own.scheme}`;
      return [advice('https-and-http', url.at, message, `write ${own.scheme}:// in both places`)];
    });
  };
  return [...check(listenClient, client, ''), ...check(listenPeer, peer, 'peer_')];
}

function adviseOnMembers({ section, source, members, isProxy }: Store): Advice[] {
  const broken = partsOf(section, 'initial_cluster').find(({ text }) => !/^[^=]+=./.test(text));
  if (broken !== undefined) {
    const message = `"${broken.text}" is not a valid member: write NAME=URL`;
    return [advice('initial-cluster', source.partOf(broken.node, broken.text), message)];
  }
  const urls = new Map<string, string>();
  for (const { name, url } of members) {
    const other = urls.get(url.text);
    if (other !== undefined) {
      const message = `${other} and ${name} have the same URL, which etcd2 rejects`;
      return [advice('initial-cluster', url.at, message, 'give each member its own URL')];
    }
    urls.set(url.text, name);
  }
  const all = partsOf(section, 'initial_cluster').map(({ text }) => text.split('=', 1)[0]);
  const count = new Set(all).size;
  const [first] = members;
  if (isProxy || first === undefined || count % 2 === 1) return [];
  const losses =
    count === 2 ? 'no failure' : count === 4 ? '1 failure' : `${count / 2 - 1} failures`;
  const message = `${count} members tolerate ${losses}, the same as ${count - 1}`;
  const hint = `use ${count - 1} or ${count + 1} members`;
  return [advice('even-members', first.url.at, message, hint)];
}

/** A proxy that listens on a member's address would forward requests to itself. */
function adviseOnProxy({ members, listenClient }: Store): Advice[] {
  for (const { name, url } of members) {
    const own = listenClient.find((one) => one.port === url.port && isSamePlace(one, url));
    if (own === undefined) continue;
    const message = `this proxy listens on port ${own.port}, where it also expects to find member ${name}`;
    const hint = 'make it listen on another port, such as 2379';
    return [advice('proxy-loop', own.at, message, hint)];
  }
  return [];
}

function adviseOnName(store: Store): Advice[] {
  const { section, source, members, peer } = store;
  const name = textOf(section, 'name');
  const names = [...new Set(members.map((one) => one.name))];
  if (names.length === 0 || /[$<{%]/.test(name) || source.text.includes('ETCD_NAME')) return [];
  if (name === '') {
    // By default, CoreOS uses the machine ID as the member name.
    if (names.some((one) => /^[0-9a-f]{32}$/.test(one))) return [];
    const message = 'this member has no name: etcd2 cannot find itself in initial-cluster';
    const hint = `add name: ${names.join(' or ')}`;
    return [advice('member-name', keyAt(store, 'initial_cluster'), message, hint)];
  }
  const own = members.filter((one) => one.name === name);
  const node = valueOf(section, 'name');
  if (own.length === 0 && node !== undefined) {
    const message = `initial-cluster has no member "${name}": etcd2 does not start`;
    const hint = `its members are ${names.join(', ')}`;
    return [advice('member-name', node.at, message, hint)];
  }
  const other = peer.find((url) => !own.some((one) => mayBeSame(one.url, url)));
  if (other === undefined) return [];
  const known = own.map(({ url }) => url.text).join(', ');
  const message = `initial-cluster has ${known} for ${name}: etcd2 does not start`;
  return [advice('member-url', other.at, message, 'write the same URL in both places')];
}

/** A host that contains a variable may match any address. */
function mayBeSame(a: StoreUrl, b: StoreUrl): boolean {
  const isOpen = [a, b].some(({ host }) => /[$<{%]/.test(host)) && a.host !== b.host;
  return a.scheme === b.scheme && a.port === b.port && (isOpen || a.host === b.host);
}

/** An advertised URL must be reachable from other machines. That does not matter in a single-member cluster. */
function adviseOnTold({ members, client, peer }: Store): Advice[] {
  if (members.length === 1) return [];
  const bad = [...client, ...peer].filter((url) => isLocal(url) || isEverywhere(url));
  return bad.slice(0, 1).map((url) => {
    const message = `other machines cannot reach this one at ${url.host}`;
    const port = url.port === '' ? '' : `:${url.port}`;
    return advice('unreachable-url', url.at, message, `write ${url.scheme}://$private_ipv4${port}`);
  });
}
