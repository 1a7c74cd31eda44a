// Maps commands and options that users know from etcdctl, kubectl, docker and kind to their Corral
// equivalents.
import { shellQuote } from '@corral/kit';
import type { Context } from '../context/context.js';

/**
 * The first matching row wins. A `*` stands for the remaining arguments, the first of which must
 * not be an option. A row without `*` ignores the remaining arguments.
 */
const commands: readonly (readonly [other: string, here: string])[] = [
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
const ofClusters: ReadonlyMap<string, string> = new Map([
  ['delete', 'down *'],
  ['destroy', 'down *'],
  ['remove', 'down *'],
  ['rm', 'down *'],
  ['kill', 'stop *'],
  ['restart', 'stop * && corral start *'],
  ['describe', 'status *'],
  ['inspect', 'status *'],
]);

const ofEtcdctl =
  /^(cluster-health$|(del|endpoint|get|member|mk|mkdir|put|role|set|update|user|watch) |ls \/)/;

/** Keyed by "COMMAND OPTION". */
const options: Readonly<Record<string, string>> = {
  'up --nodes': '--central or --workers',
  'up --servers': '--central',
  'up --agents': '--workers',
};

/** Options of other tools for behavior that Corral always has. */
const needless: Readonly<Record<string, readonly string[]>> = {
  exec: ['-i', '-t', '-it', '-ti'],
  shell: ['-i', '-t', '-it', '-ti'],
  up: ['-d', '--detach', '--wait'],
};

/** Returns a hint for an unknown command, either "Did you mean up?" or a full command line. */
export async function commandHere(
  given: readonly string[],
  context: Context,
): Promise<string | undefined> {
  const { own, words } = withoutOwn(given);
  const [verb = '', thing = ''] = words;
  const done = ofClusters.get(verb);
  if (done !== undefined && (await clusters(context)).includes(thing)) {
    return `Did you mean: corral ${done.replaceAll('*', thing)}`;
  }
  const found = commands.find(([other]) => fits(other, words));
  if (found === undefined) {
    if (!ofEtcdctl.test(words.join(' '))) return undefined;
    return `Did you mean: corral ${lineOf(['etcdctl', ...own, ...words])}`;
  }
  const [other, here] = found;
  if (!other.endsWith(' *')) return `Did you mean ${here}?`;
  const rest = [...words.slice(other.split(' ').length - 1), ...own];
  return `Did you mean: corral ${here.replace('*', () => lineOf(rest))}`;
}

/** Returns a hint for an option that `command` does not have. */
export function optionHere(
  command: string,
  option: string,
  words: readonly string[],
): string | undefined {
  const other = options[`${command} ${option}`];
  if (other !== undefined) return `Did you mean ${other}?`;
  const unwanted = needless[command] ?? [];
  if (!unwanted.includes(option)) return undefined;
  // Arguments after `--` belong to another program, and must be kept.
  const end = words.indexOf('--');
  const kept = words.filter((word, i) => !unwanted.includes(word) || (end !== -1 && i > end));
  return `Did you mean: corral ${lineOf(kept)}`;
}

export function lineOf(words: readonly string[]): string {
  return words.map(shellQuote).join(' ');
}

/**
 * Separates Corral's `-n` and `-o` options and their values, which may appear anywhere, from the
 * other arguments.
 */
function withoutOwn(given: readonly string[]): {
  readonly own: readonly string[];
  readonly words: readonly string[];
} {
  const own: string[] = [];
  const words: string[] = [];
  let isValue = false;
  for (const word of given) {
    const isOwn = isValue || /^(-[no]|--(name|output)(=|$))/.test(word);
    isValue = !isValue && /^(-[no]|--(name|output))$/.test(word);
    (isOwn ? own : words).push(word);
  }
  return { own, words };
}

function fits(other: string, words: readonly string[]): boolean {
  const wanted = other.split(' ');
  return wanted.every((word, i) =>
    word === '*' ? /^[^-]/.test(words[i] ?? '') : words[i] === word,
  );
}

async function clusters({ home }: Context): Promise<readonly string[]> {
  const { Cluster } = await import('@corral/cluster');
  try {
    return Cluster.list(home);
  } catch {
    // A failure to compute a hint must not hide the real error.
    return [];
  }
}
