// Suggests corrected commands when an unknown cluster name is really a node name, or is close to
// the name of a cluster.
import { uncheckedRemedy } from '@corral/kit';
import type { ClusterError, Remedy } from '@corral/kit';
import { nameFlag } from '@corral/cluster';
import type { UnknownClusterDetails } from '@corral/cluster';
import { toCommandLine } from './equivalents.js';

/** Maps each cluster command to the equivalent `corral node` subcommand. */
const nodeSubcommands: Readonly<Record<string, 'inspect' | 'rm' | 'start' | 'stop'>> = {
  start: 'start',
  stop: 'stop',
  status: 'inspect',
  down: 'rm',
};

/** Adds corrected command lines to an unknown-cluster error, ahead of its other remedies. */
export function withClusterSuggestions(
  error: ClusterError,
  command: string,
  args: readonly string[],
): ClusterError {
  const {
    name,
    known: knownClusters = [],
    temporary = [],
    near: similarClusters = [],
    nodeOf: clustersWithNode = [],
  } = error.details as Partial<UnknownClusterDetails>;
  // The name may occur more than once in `args`. Prefer the occurrence after `-n`, which is
  // certainly the cluster name.
  const nameOptionIndex = args.findIndex(
    (arg, i) => arg === name && /^(-n|--name)$/.test(args[i - 1] ?? ''),
  );
  const nameIndex =
    nameOptionIndex === -1 ? args.findIndex((arg) => arg === name) : nameOptionIndex;
  const verb = nodeSubcommands[command];
  const isNode = clustersWithNode.length > 0 && verb !== undefined;
  // Users paste suggested commands, so never suggest removing a cluster that they did not name.
  const clusters = command === 'down' ? [] : [...clustersWithNode, ...similarClusters];
  const suggestions = isNode
    ? clustersWithNode.map(
        (cluster): Remedy => `corral node ${verb} ${name ?? ''}${nameFlag(cluster)}`,
      )
    : clusters.map((cluster) =>
        uncheckedRemedy(`corral ${toCommandLine(args.with(nameIndex, cluster))}`),
      );
  const selectable = knownClusters.filter((cluster) => !temporary.includes(cluster));
  const remedies = nameIndex === -1 ? suggestNameOption(command, args, selectable) : suggestions;
  return error.withRemedies([...remedies, ...error.remedies]);
}

/**
 * Suggests the same command line with `-n NAME` added, for up to three known clusters. This is used when the
 * command line names no cluster and there is no default cluster.
 */
function suggestNameOption(
  command: string,
  args: readonly string[],
  knownClusters: readonly string[],
): readonly Remedy[] {
  const commandPath = command.split(' ');
  if (command === 'down' || commandPath.some((arg, i) => arg !== args[i])) return [];
  const rest = args.slice(commandPath.length);
  return knownClusters
    .slice(0, 3)
    .map((cluster) =>
      uncheckedRemedy(`corral ${toCommandLine([...commandPath, '-n', cluster, ...rest])}`),
    );
}
