// The comment that a file begins with: what it is, how to start it, and what it lacks.
import type { ExportedCluster, Omission } from './exported-cluster.js';
import { membersOf, proxiesOf } from './store-settings.js';
import { comment } from './yaml-text.js';

/** `engine` is a name for people; `lines` say how to use the file. Ends with a line of its own. */
export function heading(
  cluster: ExportedCluster,
  engine: string,
  lines: readonly string[],
  omissions: readonly Omission[],
): string {
  const names = (nodes: readonly { readonly name: string }[]): string =>
    nodes.map(({ name }) => name).join(' ');
  const proxies = proxiesOf(cluster);
  const also = proxies.length === 0 ? '' : `, proxies ${names(proxies)}`;
  const parts = [
    `The cluster "${cluster.name}" for ${engine}: members ${names(membersOf(cluster))}${also}.`,
    `Its data are kept as "${cluster.token}". ${keptBy(cluster)}`,
    '',
    ...lines,
    ...(omissions.length === 0 ? [] : ['', 'Not carried over:']),
    ...omissions.map((one) => `- ${describeOmission(one)}`),
  ];
  return `${comment(parts.join('\n'))}\n`;
}

function keptBy({ data }: ExportedCluster): string {
  return data === undefined
    ? 'A new export goes on with them, unless it has --data.'
    : 'No other export has them: to go on with them, change this file.';
}

export function describeOmission({ what, why, instead }: Omission): string {
  return `${what}: ${why}${instead === undefined ? '' : `; ${instead}`}`;
}

/** Beside the image in every file for containers. */
export function imageHint({ store }: ExportedCluster): string {
  return store.kind === 'corral'
    ? '"corral image build etcd2" makes it. For other machines: docker save IMAGE | ssh MACHINE docker load'
    : 'CHANGE the version for another release of https://github.com/etcd-io/etcd/releases, or the registry.';
}
