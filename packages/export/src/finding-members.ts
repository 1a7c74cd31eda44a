// How the members of exported cloud-configs find each other: by a discovery service of their owner, since the
// public one is deprecated, or by a list where the store knows no discovery. Pure.
import { Scalar, isScalar } from 'yaml';
import type { YAMLMap } from 'yaml';
import type { ExportedCluster, ExportedNode, Omission } from './exported-cluster.js';
import { membersOf, peerUrl } from './store-settings.js';

const publicHost = 'discovery.etcd.io';
const ownService = 'DISCOVERY:8087';

/** Changes the section etcd2 for new machines; gives what people have to do for it, as lines. */
export function findMembersAnew(
  section: YAMLMap,
  cluster: ExportedCluster,
  node: ExportedNode,
): readonly string[] {
  dropPublicComments(section);
  const list = pairOf(section, 'initial-cluster')?.value;
  if (isScalar(list)) list.comment = changeAddresses;
  if (pairOf(section, 'discovery') === undefined) return [];
  if (cluster.store.lacksDiscovery === true) return listMembers(section, cluster, node);
  // The token of a cluster that is there leads new machines to the old members.
  set(section, 'discovery', `http://${ownService}/TOKEN`, ' CHANGE');
  return [
    '',
    "Each cluster needs a new token. Run Corral's discovery service (in its dist/bin directory) on a machine that all",
    'others can reach at the address DISCOVERY, and put the URL that it returns in each file:',
    `discovery-service --addr ${ownService} --data-dir /var/lib/discovery &`,
    `curl 'http://${ownService}/new?size=${membersOf(cluster).length}'`,
    'Alternatively, name each member and list them all in initial-cluster instead of using discovery.',
  ];
}

/** Units and files of the user stay as they are. */
export function publicServiceIn(text: string, file: string): readonly Omission[] {
  if (!text.includes(publicHost)) return [];
  const instead = "use your own service instead, such as Corral's discovery-service";
  return [{ what: `${publicHost} in ${file}`, why: 'the public service is deprecated', instead }];
}

const changeAddresses = ' CHANGE: the addresses of your machines';

/** Machines share a file, so each is named by its address. etcd wants its own URLs to be those of the list. */
function listMembers(
  section: YAMLMap,
  cluster: ExportedCluster,
  node: ExportedNode,
): readonly string[] {
  const members = membersOf(cluster);
  const advertised = String(pairOf(section, 'initial-advertise-peer-urls')?.value);
  const side = advertised.includes('$public_ipv4') ? 'public' : 'private';
  for (const name of ['discovery', 'discovery-fallback', 'discovery-proxy']) {
    section.items = section.items.filter((pair) => pair !== pairOf(section, name));
  }
  if (node.role === 'member') {
    set(section, 'name', `$${side}_ipv4`);
    set(section, 'initial-advertise-peer-urls', peerUrl(node, `$${side}_ipv4`));
    set(section, 'initial-cluster-token', cluster.token);
  }
  const list = members.map((one, i) => `ADDRESS-${i + 1}=${peerUrl(one, `ADDRESS-${i + 1}`)}`);
  set(section, 'initial-cluster', list.join(','), changeAddresses);
  return [
    '',
    'etcd 3.7 and later accept no discovery URL, so initial-cluster lists the members, with their addresses as names.',
    `Replace ADDRESS-1 and so on with the ${side} address of each member.`,
  ];
}

/** The usual files say in a comment where tokens come from. The comment on the first key is that of the map. */
function dropPublicComments(section: YAMLMap): void {
  const parts = section.items.flatMap(({ key, value }) => [key, value]).filter(isScalar);
  const kept = (text?: string | null): string | null =>
    text
      ?.split('\n')
      .filter((line) => !line.includes(publicHost))
      .join('\n') || null;
  for (const part of [section, ...parts]) {
    part.commentBefore = kept(part.commentBefore);
    part.comment = kept(part.comment);
  }
}

/** coreos-cloudinit takes `_` for `-`. */
function pairOf(section: YAMLMap, name: string): YAMLMap['items'][number] | undefined {
  return section.items.find(({ key }) => String(key).replaceAll('_', '-') === name);
}

function set(section: YAMLMap, name: string, text: string, comment: string | null = null): void {
  const value = Object.assign(new Scalar(text), { comment });
  const pair = pairOf(section, name);
  if (pair === undefined) section.set(name, value);
  else pair.value = value;
}
