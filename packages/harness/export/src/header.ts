// The comment at the top of an exported file: what the file is, how to start it, and what it omits.
import type { ExportedCluster, Omission } from './exported-cluster.js';
import { membersOf, proxiesOf } from './store-settings.js';
import { formatComment } from './yaml-format.js';

/**
 * Returns the header comment of an exported file. The result ends in a newline. `targetName` is the display
 * name of the export target.
 */
export function formatHeader(
  cluster: ExportedCluster,
  targetName: string,
  usageLines: readonly string[],
  omissions: readonly Omission[],
): string {
  const joinNames = (nodes: readonly { readonly name: string }[]): string =>
    nodes.map(({ name }) => name).join(' ');
  const proxies = proxiesOf(cluster);
  const proxySuffix = proxies.length === 0 ? '' : `, proxies ${joinNames(proxies)}`;
  const headerLines = [
    `The cluster "${cluster.name}" for ${targetName}: members ${joinNames(membersOf(cluster))}${proxySuffix}.`,
    `Its data is stored under the name "${cluster.token}". ${describeDataReuse(cluster)}`,
    '',
    ...usageLines,
    ...(omissions.length === 0 ? [] : ['', 'Not carried over:']),
    ...omissions.map((omission) => `- ${describeOmission(omission)}`),
  ];
  return `${formatComment(headerLines.join('\n'))}\n`;
}

function describeDataReuse({ data }: ExportedCluster): string {
  return data === undefined
    ? 'A new export reuses this data, unless you pass --data.'
    : 'No other export uses this data: to keep it, edit this file instead of exporting again.';
}

export function describeOmission({ what, why, instead }: Omission): string {
  return `${what}: ${why}${instead === undefined ? '' : `; ${instead}`}`;
}

export function imageHint({ store }: ExportedCluster): string {
  return store.kind === 'corral'
    ? 'Build it with "corral image build etcd2". For other machines: docker save IMAGE | ssh MACHINE docker load'
    : 'CHANGE the registry, or the version (see https://github.com/etcd-io/etcd/releases), if needed.';
}
