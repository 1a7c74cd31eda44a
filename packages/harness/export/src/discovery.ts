// Configures how the members in exported cloud-configs find each other. They use a discovery
// service that the user runs, because the public one is deprecated. If the etcd version does not
// support discovery, they use a static member list.
import { Scalar, isScalar } from 'yaml';
import type { YAMLMap } from 'yaml';
import type { ExportedCluster, ExportedNode, Omission } from './exported-cluster.js';
import { membersOf, peerUrl } from './store-settings.js';

const publicDiscoveryHost = 'discovery.etcd.io';
const discoveryPlaceholder = 'DISCOVERY:8087';

/**
 * Rewrites the discovery settings in the `etcd2` section for new machines. Returns the header lines
 * that tell the user what to fill in.
 */
export function rewriteDiscovery(
  section: YAMLMap,
  cluster: ExportedCluster,
  node: ExportedNode,
): readonly string[] {
  removePublicDiscoveryComments(section);
  const initialCluster = findEntry(section, 'initial-cluster')?.value;
  if (isScalar(initialCluster)) initialCluster.comment = changeAddressesComment;
  if (findEntry(section, 'discovery') === undefined) return [];
  if (cluster.store.lacksDiscovery === true) return useStaticMemberList(section, cluster, node);
  // Replace the discovery URL with a placeholder. The existing token would lead new machines to the
  // old cluster's members.
  setEntry(section, 'discovery', `http://${discoveryPlaceholder}/TOKEN`, ' CHANGE');
  return [
    '',
    "Each cluster needs a new token. Run Corral's discovery service (in its dist/bin directory) on a machine that all",
    'others can reach at the address DISCOVERY, and put the URL that it returns in each file:',
    `discovery-service --addr ${discoveryPlaceholder} --data-dir /var/lib/discovery &`,
    `curl 'http://${discoveryPlaceholder}/new?size=${membersOf(cluster).length}'`,
    'Alternatively, name each member and list them all in initial-cluster instead of using discovery.',
  ];
}

/**
 * Reports a remaining mention of the public discovery service in `text`. The user's own units and files may
 * still contain one, because the export does not rewrite them.
 */
export function publicDiscoveryOmissions(text: string, file: string): readonly Omission[] {
  if (!text.includes(publicDiscoveryHost)) return [];
  const instead = "use your own service instead, such as Corral's discovery-service";
  return [
    { what: `${publicDiscoveryHost} in ${file}`, why: 'the public service is deprecated', instead },
  ];
}

const changeAddressesComment = ' CHANGE: the addresses of your machines';

/**
 * Replaces discovery with a static `initial-cluster` list. All members share one file, so each uses
 * its address as its name. The advertised peer URL is overwritten too, because etcd requires it to
 * match the list.
 */
function useStaticMemberList(
  section: YAMLMap,
  cluster: ExportedCluster,
  node: ExportedNode,
): readonly string[] {
  const members = membersOf(cluster);
  const advertised = String(findEntry(section, 'initial-advertise-peer-urls')?.value);
  const addressKind = advertised.includes('$public_ipv4') ? 'public' : 'private';
  for (const name of ['discovery', 'discovery-fallback', 'discovery-proxy']) {
    section.items = section.items.filter((entry) => entry !== findEntry(section, name));
  }
  if (node.role === 'member') {
    setEntry(section, 'name', `$${addressKind}_ipv4`);
    setEntry(section, 'initial-advertise-peer-urls', peerUrl(node, `$${addressKind}_ipv4`));
    setEntry(section, 'initial-cluster-token', cluster.token);
  }
  const memberEntries = members.map(
    (member, i) => `ADDRESS-${i + 1}=${peerUrl(member, `ADDRESS-${i + 1}`)}`,
  );
  setEntry(section, 'initial-cluster', memberEntries.join(','), changeAddressesComment);
  return [
    '',
    'etcd 3.7 and later accept no discovery URL, so initial-cluster lists the members, with their addresses as names.',
    `Replace ADDRESS-1 and so on with the ${addressKind} address of each member.`,
  ];
}

/**
 * Removes the comment lines that mention the public discovery service, which many example files have. The
 * comments of `section` itself are filtered too, because the parser attaches a comment above the first key to
 * the map.
 */
function removePublicDiscoveryComments(section: YAMLMap): void {
  const scalars = section.items.flatMap(({ key, value }) => [key, value]).filter(isScalar);
  const filterComment = (text?: string | null): string | null =>
    text
      ?.split('\n')
      .filter((line) => !line.includes(publicDiscoveryHost))
      .join('\n') || null;
  for (const yamlNode of [section, ...scalars]) {
    yamlNode.commentBefore = filterComment(yamlNode.commentBefore);
    yamlNode.comment = filterComment(yamlNode.comment);
  }
}

/** Finds the entry of `section` whose key is `name`. Like coreos-cloudinit, treats `_` in a key as `-`. */
function findEntry(section: YAMLMap, name: string): YAMLMap['items'][number] | undefined {
  return section.items.find(({ key }) => String(key).replaceAll('_', '-') === name);
}

function setEntry(
  section: YAMLMap,
  name: string,
  text: string,
  comment: string | null = null,
): void {
  const value = Object.assign(new Scalar(text), { comment });
  const entry = findEntry(section, name);
  if (entry === undefined) section.set(name, value);
  else entry.value = value;
}
