// Suggests corrected commands when an unknown cluster name is really a node name, or is close to
// the name of a cluster.
import { uncheckedRemedy } from '@corral/kit';
import type { ClusterError, Remedy } from '@corral/kit';
import { nameFlag } from '@corral/cluster';
import type { MeantCluster } from '@corral/cluster';
import { lineOf } from './other-words.js';

/** Maps each cluster command to the equivalent `corral node` subcommand. */
const ofNodes: Readonly<Record<string, 'inspect' | 'rm' | 'start' | 'stop'>> = {
  start: 'start',
  stop: 'stop',
  status: 'inspect',
  down: 'rm',
};

/** Prepends remedies that show the command line as it was probably intended. */
export function withMeantCluster(
  error: ClusterError,
  command: string,
  given: readonly string[],
): ClusterError {
  const { name, known = [], near = [], nodeOf = [] } = error.details as Partial<MeantCluster>;
  // Prefer the occurrence after `-n`, which is certainly the cluster name, even if other arguments
  // are identical.
  const named = given.findIndex(
    (word, i) => word === name && /^(-n|--name)$/.test(given[i - 1] ?? ''),
  );
  const at = named === -1 ? given.findIndex((word) => word === name) : named;
  const verb = ofNodes[command];
  const isNode = nodeOf.length > 0 && verb !== undefined;
  // Users paste remedies, so never suggest removing a cluster that they did not name.
  const clusters = command === 'down' ? [] : [...nodeOf, ...near];
  const meant = isNode
    ? nodeOf.map((cluster): Remedy => `corral node ${verb} ${name ?? ''}${nameFlag(cluster)}`)
    : clusters.map((cluster) => uncheckedRemedy(`corral ${lineOf(given.with(at, cluster))}`));
  const remedies = at === -1 ? withName(command, given, known) : meant;
  return error.withRemedies([...remedies, ...error.remedies]);
}

/** Suggests `-n` for a command that names no cluster, when clusters exist but none is the default. */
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
