// Remedies where a command names a cluster that is not there, but a node or nearly a cluster.
import { uncheckedRemedy } from '@corral/kit';
import type { ClusterError, Remedy } from '@corral/kit';
import { nameFlag } from '@corral/cluster';
import type { MeantCluster } from '@corral/cluster';
import { lineOf } from './other-words.js';

/** The commands on nodes that do what these do to clusters. */
const ofNodes: Readonly<Record<string, 'inspect' | 'rm' | 'start' | 'stop'>> = {
  start: 'start',
  stop: 'stop',
  status: 'inspect',
  down: 'rm',
};

/** The command that was `args`, as it was probably meant, comes first. */
export function withMeantCluster(
  error: ClusterError,
  command: string,
  given: readonly string[],
): ClusterError {
  const { name, known = [], near = [], nodeOf = [] } = error.details as Partial<MeantCluster>;
  // Behind the option it is a cluster, whatever else is called so.
  const named = given.findIndex(
    (word, i) => word === name && /^(-n|--name)$/.test(given[i - 1] ?? ''),
  );
  const at = named === -1 ? given.findIndex((word) => word === name) : named;
  const verb = ofNodes[command];
  const isNode = nodeOf.length > 0 && verb !== undefined;
  // A remedy is pasted: none removes what nobody has named.
  const clusters = command === 'down' ? [] : [...nodeOf, ...near];
  const meant = isNode
    ? nodeOf.map((cluster): Remedy => `corral node ${verb} ${name ?? ''}${nameFlag(cluster)}`)
    : clusters.map((cluster) => uncheckedRemedy(`corral ${lineOf(given.with(at, cluster))}`));
  const remedies = at === -1 ? withName(command, given, known) : meant;
  return error.withRemedies([...remedies, ...error.remedies]);
}

/** For a command that names no cluster, where there are some, and none is the default one. */
function withName(
  command: string,
  given: readonly string[],
  known: readonly string[],
): readonly Remedy[] {
  const words = command.split(' ');
  if (command === 'down' || words.some((word, i) => word !== given[i])) return [];
  const rest = given.slice(words.length);
  return known
    .slice(0, 3)
    .map((cluster) => uncheckedRemedy(`corral ${lineOf([...words, '-n', cluster, ...rest])}`));
}
