// Maps commands and options that users know from etcdctl, kubectl, docker and kind to their Corral
// equivalents.
import { shellQuote } from '@corral/kit';
import type { Context } from '../context/context.js';

/**
 * Maps other tools' commands to Corral's. The first matching row wins. `*` stands for the remaining
 * arguments, the first of which must not be an option. A row without `*` ignores them.
 */
const commandEquivalents: readonly (readonly [pattern: string, equivalent: string])[] = [
  ['create', 'up'],
  ['boot', 'up'],
  ['launch', 'up'],
  ['delete cluster', 'down'],
  ['delete node *', 'node rm *'],
  ['delete pod *', 'node rm *'],
  ['delete *', 'node rm *'],
  ['delete', 'down'],
  ['destroy *', 'node rm *'],
  ['destroy', 'down'],
  ['remove *', 'node rm *'],
  ['rm *', 'node rm *'],
  ['rmi *', 'image rm *'],
  ['get clusters', 'ls'],
  ['get node *', 'node inspect *'],
  ['get pod *', 'node inspect *'],
  ['get nodes', 'node ls'],
  ['get pods', 'node ls'],
  ['ps', 'ls'],
  ['describe node *', 'node inspect *'],
  ['describe pod *', 'node inspect *'],
  ['describe *', 'node inspect *'],
  ['cluster-info', 'status'],
  ['health', 'status'],
  ['info', 'status'],
  ['top', 'status --watch'],
  ['stats', 'status --watch'],
  ['attach', 'shell'],
  ['dashboard', 'open'],
  ['ui', 'open'],
  ['unpause *', 'fault heal *'],
  ['resume *', 'fault heal *'],
  ['lint', 'cloud-config check'],
];

/** Equivalents that apply if the next argument is a cluster name. */
const clusterCommandEquivalents: ReadonlyMap<string, string> = new Map([
  ['delete', 'down *'],
  ['destroy', 'down *'],
  ['remove', 'down *'],
  ['rm', 'down *'],
  ['kill', 'stop *'],
  ['restart', 'stop * && corral start *'],
  ['describe', 'status *'],
  ['inspect', 'status *'],
]);

const etcdctlCommandPattern =
  /^(cluster-health$|(del|endpoint|get|member|mk|mkdir|put|role|set|update|user|watch) |ls \/)/;

/** Maps other tools' options to Corral's. Each key has the form "COMMAND OPTION". */
const optionEquivalents: Readonly<Record<string, string>> = {
  'up --nodes': '--central or --workers',
  'up --servers': '--central',
  'up --agents': '--workers',
};

/** Options that users know from other tools but do not need, because Corral always behaves that way. */
const redundantOptions: Readonly<Record<string, readonly string[]>> = {
  exec: ['-i', '-t', '-it', '-ti'],
  shell: ['-i', '-t', '-it', '-ti'],
  up: ['-d', '--detach', '--wait'],
};

/** Returns a hint for an unknown command, either "Did you mean up?" or a full command line. */
export async function suggestEquivalentCommand(
  rawArgs: readonly string[],
  context: Context,
): Promise<string | undefined> {
  const { corralOptions, args } = splitCorralOptions(rawArgs);
  const [verb = '', operand = ''] = args;
  const clusterCommand = clusterCommandEquivalents.get(verb);
  if (clusterCommand !== undefined && (await listClusters(context)).includes(operand)) {
    return `Did you mean: corral ${clusterCommand.replaceAll('*', operand)}`;
  }
  const row = commandEquivalents.find(([pattern]) => matchesPattern(pattern, args));
  if (row === undefined) {
    if (!etcdctlCommandPattern.test(args.join(' '))) return undefined;
    return `Did you mean: corral ${toCommandLine(['etcdctl', ...corralOptions, ...args])}`;
  }
  const [pattern, equivalent] = row;
  if (!pattern.endsWith(' *')) return `Did you mean ${equivalent}?`;
  const rest = [...args.slice(pattern.split(' ').length - 1), ...corralOptions];
  return `Did you mean: corral ${equivalent.replace('*', () => toCommandLine(rest))}`;
}

export function suggestEquivalentOption(
  command: string,
  option: string,
  args: readonly string[],
): string | undefined {
  const equivalent = optionEquivalents[`${command} ${option}`];
  if (equivalent !== undefined) return `Did you mean ${equivalent}?`;
  const redundant = redundantOptions[command] ?? [];
  if (!redundant.includes(option)) return undefined;
  // Arguments after `--` belong to another program, and must be kept.
  const separatorIndex = args.indexOf('--');
  const remaining = args.filter(
    (arg, i) => !redundant.includes(arg) || (separatorIndex !== -1 && i > separatorIndex),
  );
  return `Did you mean: corral ${toCommandLine(remaining)}`;
}

export function toCommandLine(args: readonly string[]): string {
  return args.map(shellQuote).join(' ');
}

/** Extracts `-n` and `-o` and their values, which may appear anywhere. */
function splitCorralOptions(rawArgs: readonly string[]): {
  readonly corralOptions: readonly string[];
  readonly args: readonly string[];
} {
  const corralOptions: string[] = [];
  const args: string[] = [];
  let isValue = false;
  for (const arg of rawArgs) {
    const isCorralOption = isValue || /^(-[no]|--(name|output)(=|$))/.test(arg);
    isValue = !isValue && /^(-[no]|--(name|output))$/.test(arg);
    (isCorralOption ? corralOptions : args).push(arg);
  }
  return { corralOptions, args };
}

function matchesPattern(pattern: string, args: readonly string[]): boolean {
  const patternParts = pattern.split(' ');
  return patternParts.every((part, i) =>
    part === '*' ? /^[^-]/.test(args[i] ?? '') : args[i] === part,
  );
}

async function listClusters({ home }: Context): Promise<readonly string[]> {
  const { Cluster } = await import('@corral/cluster');
  try {
    return Cluster.list(home);
  } catch {
    // A failure to compute a hint must not hide the real error.
    return [];
  }
}
