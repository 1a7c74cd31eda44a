// Advice about contradictory etcd2 settings, which make etcd2 fail to start or advertise URLs that
// do not work. (etcd 2.3, etcdmain)
import { getEntry, getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';
import type { Advice } from '../findings/findings.js';
import { getText } from './tree-accessors.js';
import type { RuleId } from '../findings/rules.js';
import type { SourceText, Span } from '../findings/source.js';
import {
  isWildcardHost,
  isLoopback,
  hasListenConflict,
  parseInitialCluster,
  splitCommaList,
  parseUrls,
} from './etcd2-urls.js';
import type { Member, EtcdUrl } from './etcd2-urls.js';

type Etcd2Settings = {
  readonly section: TreeNode;
  readonly source: SourceText;
  readonly isProxy: boolean;
  readonly members: readonly Member[];
  readonly listenClient: readonly EtcdUrl[];
  readonly listenPeer: readonly EtcdUrl[];
  readonly advertiseClient: readonly EtcdUrl[];
  readonly advertisePeer: readonly EtcdUrl[];
};

export function adviseOnEtcd2(root: TreeNode, source: SourceText): Advice[] {
  const section = getValue(getValue(root, 'coreos'), 'etcd2');
  if (section?.kind !== 'map') return [];
  const parseUrlSetting = (key: string): readonly EtcdUrl[] => parseUrls(section, key, source);
  const settings: Etcd2Settings = {
    section,
    source,
    isProxy: /^(on|readonly)$/.test(getText(section, 'proxy')),
    members: parseInitialCluster(section, source),
    listenClient: parseUrlSetting('listen_client_urls'),
    listenPeer: parseUrlSetting('listen_peer_urls'),
    advertiseClient: parseUrlSetting('advertise_client_urls'),
    advertisePeer: parseUrlSetting('initial_advertise_peer_urls'),
  };
  return [
    ...adviseOnBootstrap(settings),
    ...adviseOnPorts(settings),
    ...adviseOnCertificates(settings),
    ...adviseOnMembers(settings),
    ...(settings.isProxy
      ? adviseOnProxy(settings)
      : [...adviseOnName(settings), ...adviseOnAdvertisedUrls(settings)]),
  ];
}

function createAdvice(rule: RuleId, position: Span, message: string, hint?: string): Advice {
  return { rule, position, message, hint };
}

function findKeyPosition({ section }: Etcd2Settings, key: string): Span {
  return getEntry(section, key)?.keyPosition ?? section.position;
}

function adviseOnBootstrap(settings: Etcd2Settings): Advice[] {
  const { section, source, isProxy } = settings;
  const bootstrapKeys = ['discovery', 'initial_cluster', 'discovery_srv'].filter(
    (key) => getText(section, key) !== '',
  );
  const [first, second] = bootstrapKeys.map((key) => key.replaceAll('_', '-'));
  const advice: Advice[] = [];
  if (second !== undefined) {
    const message = `etcd2 accepts only one of ${first} and ${second}`;
    advice.push(
      createAdvice(
        'two-clusters',
        findKeyPosition(settings, bootstrapKeys[1] ?? ''),
        message,
        'remove one of them',
      ),
    );
  }
  const hasListenUrls = getText(section, 'listen_client_urls') !== '';
  const hasAdvertisedUrls = getText(section, 'advertise_client_urls') !== '';
  if (
    isProxy ||
    !hasListenUrls ||
    hasAdvertisedUrls ||
    source.text.includes('ETCD_ADVERTISE_CLIENT')
  )
    return advice;
  // With discovery, etcd2 still starts without advertise-client-urls, because the machine may
  // become a proxy, which needs none.
  const effect = bootstrapKeys.includes('discovery')
    ? 'advertises http://localhost:2379 to other machines'
    : 'does not start';
  const message = `without advertise-client-urls, etcd2 ${effect}`;
  const hint = 'add advertise-client-urls: http://$private_ipv4:2379';
  return [
    ...advice,
    createAdvice(
      'no-advertised-url',
      findKeyPosition(settings, 'listen_client_urls'),
      message,
      hint,
    ),
  ];
}

function adviseOnPorts({ listenClient, listenPeer }: Etcd2Settings): Advice[] {
  const listenUrls = [...listenClient, ...listenPeer];
  return listenUrls.flatMap((url, i) => {
    const conflictIndex = listenUrls
      .slice(0, i)
      .findIndex((earlierUrl) => hasListenConflict(earlierUrl, url));
    const conflictingUrl = listenUrls[conflictIndex];
    if (conflictingUrl === undefined) return [];
    const isSameList = conflictIndex < listenClient.length === i < listenClient.length;
    // 0.0.0.0 covers every address, so the more specific URL is the redundant one.
    const redundantUrl = isWildcardHost(url) ? conflictingUrl : url;
    const hint = isSameList
      ? `remove ${conflictingUrl.text === url.text ? 'one of them' : redundantUrl.text}`
      : 'give each listener its own port';
    const message =
      conflictingUrl.text === url.text
        ? `${url.text} is listed twice`
        : `port ${url.port} is already used by ${conflictingUrl.text}`;
    return [createAdvice('port-given-twice', url.position, message, hint)];
  });
}

function adviseOnCertificates(settings: Etcd2Settings): Advice[] {
  const { section, source, listenClient, listenPeer, advertiseClient, advertisePeer } = settings;
  const checkSchemes = (
    listenUrls: readonly EtcdUrl[],
    advertisedUrls: readonly EtcdUrl[],
    prefix: '' | 'peer_',
  ): Advice[] => {
    const keys = [`${prefix}cert_file`, `${prefix}key_file`];
    const httpsUrl = listenUrls.find(({ scheme }) => scheme === 'https');
    const hasCertificate = keys.every((key) => getText(section, key) !== '');
    const variable = `ETCD_${prefix.toUpperCase()}CERT_FILE`;
    if (httpsUrl !== undefined && !hasCertificate && !source.text.includes(variable)) {
      const names = keys.map((key) => key.replaceAll('_', '-')).join(' and ');
      const message = `https needs ${names}: etcd2 does not start without them`;
      return [
        createAdvice(
          'https-and-http',
          httpsUrl.position,
          message,
          `add ${names}, or write http://`,
        ),
      ];
    }
    return advertisedUrls.flatMap((url) => {
      const [listener] = listenUrls.filter(({ port }) => port === url.port);
      if (listener === undefined || listener.scheme === url.scheme) return [];
      const message = `this URL advertises ${url.scheme}, but port ${url.port} serves ${listener.scheme}`;
      return [
        createAdvice(
          'https-and-http',
          url.position,
          message,
          `write ${listener.scheme}:// in both places`,
        ),
      ];
    });
  };
  return [
    ...checkSchemes(listenClient, advertiseClient, ''),
    ...checkSchemes(listenPeer, advertisePeer, 'peer_'),
  ];
}

function adviseOnMembers({ section, source, members, isProxy }: Etcd2Settings): Advice[] {
  const malformedEntry = splitCommaList(section, 'initial_cluster').find(
    ({ text }) => !/^[^=]+=./.test(text),
  );
  if (malformedEntry !== undefined) {
    const message = `"${malformedEntry.text}" is not a valid member: write NAME=URL`;
    return [
      createAdvice(
        'initial-cluster',
        source.locate(malformedEntry.node, malformedEntry.text),
        message,
      ),
    ];
  }
  const nameByUrl = new Map<string, string>();
  for (const { name, url } of members) {
    const otherName = nameByUrl.get(url.text);
    if (otherName !== undefined) {
      const message = `${otherName} and ${name} have the same URL, which etcd2 rejects`;
      return [
        createAdvice('initial-cluster', url.position, message, 'give each member its own URL'),
      ];
    }
    nameByUrl.set(url.text, name);
  }
  const memberNames = splitCommaList(section, 'initial_cluster').map(
    ({ text }) => text.split('=', 1)[0],
  );
  const count = new Set(memberNames).size;
  const [first] = members;
  if (isProxy || first === undefined || count % 2 === 1) return [];
  const toleratedFailures =
    count === 2 ? 'no failure' : count === 4 ? '1 failure' : `${count / 2 - 1} failures`;
  const message = `${count} members tolerate ${toleratedFailures}, the same as ${count - 1}`;
  const hint = `use ${count - 1} or ${count + 1} members`;
  return [createAdvice('even-members', first.url.position, message, hint)];
}

/** Reports a proxy that listens on a member's address, since it would forward requests to itself. */
function adviseOnProxy({ members, listenClient }: Etcd2Settings): Advice[] {
  for (const { name, url } of members) {
    const listener = listenClient.find(
      (listenUrl) => listenUrl.port === url.port && hasListenConflict(listenUrl, url),
    );
    if (listener === undefined) continue;
    const message = `this proxy listens on port ${listener.port}, where it also expects to find member ${name}`;
    const hint = 'make it listen on another port, such as 2379';
    return [createAdvice('proxy-loop', listener.position, message, hint)];
  }
  return [];
}

function adviseOnName(settings: Etcd2Settings): Advice[] {
  const { section, source, members, advertisePeer } = settings;
  const name = getText(section, 'name');
  const names = [...new Set(members.map((member) => member.name))];
  if (names.length === 0 || /[$<{%]/.test(name) || source.text.includes('ETCD_NAME')) return [];
  if (name === '') {
    // Accept a missing name if a member's name looks like a machine ID, which is the default name on
    // CoreOS.
    if (names.some((memberName) => /^[0-9a-f]{32}$/.test(memberName))) return [];
    const message = 'this member has no name: etcd2 cannot find itself in initial-cluster';
    const hint = `add name: ${names.join(' or ')}`;
    return [
      createAdvice('member-name', findKeyPosition(settings, 'initial_cluster'), message, hint),
    ];
  }
  const selfEntries = members.filter((member) => member.name === name);
  const node = getValue(section, 'name');
  if (selfEntries.length === 0 && node !== undefined) {
    const message = `initial-cluster has no member "${name}": etcd2 does not start`;
    const hint = `its members are ${names.join(', ')}`;
    return [createAdvice('member-name', node.position, message, hint)];
  }
  const mismatchedUrl = advertisePeer.find(
    (url) => !selfEntries.some((member) => mayBeSameUrl(member.url, url)),
  );
  if (mismatchedUrl === undefined) return [];
  const memberUrls = selfEntries.map(({ url }) => url.text).join(', ');
  const message = `initial-cluster has ${memberUrls} for ${name}: etcd2 does not start`;
  return [
    createAdvice(
      'member-url',
      mismatchedUrl.position,
      message,
      'write the same URL in both places',
    ),
  ];
}

/** Whether the two URLs may be equal. A host that contains a variable may match any address. */
function mayBeSameUrl(a: EtcdUrl, b: EtcdUrl): boolean {
  const hasVariableHost = [a, b].some(({ host }) => /[$<{%]/.test(host)) && a.host !== b.host;
  return a.scheme === b.scheme && a.port === b.port && (hasVariableHost || a.host === b.host);
}

/** Reports an advertised URL that other machines cannot reach. A single-member cluster is exempt. */
function adviseOnAdvertisedUrls({
  members,
  advertiseClient,
  advertisePeer,
}: Etcd2Settings): Advice[] {
  if (members.length === 1) return [];
  const unreachableUrls = [...advertiseClient, ...advertisePeer].filter(
    (url) => isLoopback(url) || isWildcardHost(url),
  );
  return unreachableUrls.slice(0, 1).map((url) => {
    const message = `other machines cannot reach this one at ${url.host}`;
    const port = url.port === '' ? '' : `:${url.port}`;
    return createAdvice(
      'unreachable-url',
      url.position,
      message,
      `write ${url.scheme}://$private_ipv4${port}`,
    );
  });
}
