// Finds the containers that a command line starts with `docker run` or `docker start`. Whatever is
// uncertain counts as no container, because a fault must never hit the container of another unit.
import { posix } from 'node:path';
import { splitCommands, unknownText } from '../../process/host-fallback/shell-commands.js';

export type DockerStart = {
  /** Empty if the command names no container of this node's Docker daemon. */
  readonly names: readonly string[];
  /** Set for a `docker run` whose client waits for the container to exit. */
  readonly isAttachedRun: boolean;
  /**
   * Set if `--name` follows a variable, which may hold options or the image. The name is then only
   * right if its container has this image.
   */
  readonly requiredImage?: string;
};

type Option = { readonly name: string; readonly value: string };

/** The options that take no value, from `docker --help`, `docker run --help` and `docker start --help`. */
export const dockerSwitches = {
  global: ['D', 'debug', 'tls', 'tlsverify', 'v', 'version'],
  run: [
    'd',
    'detach',
    'i',
    'interactive',
    'P',
    'publish-all',
    'q',
    'quiet',
    't',
    'tty',
    'disable-content-trust',
    'help',
    'init',
    'no-healthcheck',
    'oom-kill-disable',
    'privileged',
    'read-only',
    'rm',
    'sig-proxy',
    'use-api-socket',
  ],
  start: ['a', 'attach', 'i', 'interactive'],
};

const shellPattern = /^(ba|da|a|k|z)?sh$/;
/** Matches the programs and shell keywords that run the rest of their command line on this node. */
const wrapperPattern =
  /^(sudo|env|exec|command|time|timeout|nice|ionice|chrt|taskset|nohup|setsid|stdbuf|flock|if|then|elif|else|while|until|do|!|\{)$/;
const localHostPattern =
  /^(|unix:\/\/((\/var)?\/run\/docker\.sock)?|(tcp:\/\/)?(localhost|127\.0\.0\.1|0\.0\.0\.0|)(:\d+)?)$/;

/** `argv` starts with the program. `dockerHost` is the value of DOCKER_HOST that the program inherits. */
export function findDockerStarts(argv: readonly string[], dockerHost = ''): readonly DockerStart[] {
  const start = argv.findIndex((word, i) => !isWrapperWord(word, argv[i - 1] ?? ''));
  const [program = '', ...args] = argv.slice(start);
  const host = findDockerHost(argv.slice(0, start)) ?? dockerHost;
  if (posix.basename(program) === 'docker') return parseDocker(args, host);
  const script = shellPattern.test(posix.basename(program)) ? findScript(args) : undefined;
  if (script === undefined) return [];
  const commands = splitCommands(script).map(({ words }) => words);
  const exports = commands.filter(([name]) => name === 'export').flat();
  return commands.flatMap((words) => findDockerStarts(words, findDockerHost(exports) ?? host));
}

export function findDockerHost(assignments: readonly string[]): string | undefined {
  return assignments.findLast((word) => word.startsWith('DOCKER_HOST='))?.replace(/^\w+=/, '');
}

/** Whether the word is a wrapper such as `sudo`, or an option, assignment, number or lock file of one. */
function isWrapperWord(word: string, previousWord: string): boolean {
  const name = posix.basename(word);
  if (name === 'docker' || shellPattern.test(name)) return false;
  const isValue = previousWord.startsWith('-') || posix.basename(previousWord) === 'flock';
  return isValue || wrapperPattern.test(name) || /^(-|\d|\w+=)/.test(word);
}

/** Returns the script of `sh -c SCRIPT`. The options of a shell end at its first other argument. */
function findScript(args: readonly string[]): string | undefined {
  const end = args.findIndex(
    (arg, i) => !arg.startsWith('-') && !/^-\w*o$/.test(args[i - 1] ?? ''),
  );
  return args.slice(0, end).some((arg) => /^-\w*c/.test(arg)) ? args[end] : undefined;
}

function parseDocker(args: readonly string[], dockerHost: string): readonly DockerStart[] {
  const { options, rest } = readOptions(args, dockerSwitches.global);
  const [command, ...commandArgs] = rest[0] === 'container' ? rest.slice(1) : rest;
  if (command !== 'run' && command !== 'start') return [];
  const start = command === 'run' ? parseRun(commandArgs) : parseStart(commandArgs);
  const isLocal =
    localHostPattern.test(findValue(options, 'H', 'host') ?? dockerHost) &&
    (findValue(options, 'c', 'context') ?? 'default') === 'default';
  return [isLocal ? start : { ...start, names: [] }];
}

/** Docker reads options only up to the image. The later arguments belong to the container's program. */
function parseRun(args: readonly string[]): DockerStart {
  const certain = readOptions(args, dockerSwitches.run);
  let { options, rest } = certain;
  while (isUnexpanded(rest[0])) {
    const next = readOptions(rest.slice(1), dockerSwitches.run);
    [options, rest] = [[...options, ...next.options], next.rest];
  }
  // These are the values that Go's strconv.ParseBool reads as true.
  const isAttachedRun = !/^(1|t|true)$/i.test(findValue(options, 'd', 'detach') ?? '');
  const certainName = findValue(certain.options, 'name');
  if (certainName !== undefined) return { names: [certainName], isAttachedRun };
  const [name, [requiredImage]] = [findValue(options, 'name'), rest];
  if (name === undefined || requiredImage === undefined) return { names: [], isAttachedRun };
  return { names: [name], isAttachedRun, requiredImage };
}

/** Options may come before, between and after the names. */
function parseStart(args: readonly string[]): DockerStart {
  const [name, ...rest] = readOptions(args, dockerSwitches.start).rest;
  const names = name === undefined ? [] : [name, ...parseStart(rest).names];
  return { names, isAttachedRun: false };
}

/** Reads the options before the first other argument, as Docker's library spf13/pflag does. */
function readOptions(
  args: readonly string[],
  switches: readonly string[],
): { readonly options: readonly Option[]; readonly rest: readonly string[] } {
  const options: Option[] = [];
  const rest = [...args];
  while (rest[0]?.startsWith('-') === true) {
    const arg = rest.shift() ?? '';
    if (arg === '--') break;
    const [, name = '', suffix = ''] =
      /^--([^=]*)(.*)$/s.exec(arg) ?? /^-(.)(.*)$/s.exec(arg) ?? [];
    if (suffix.startsWith('=')) options.push({ name, value: suffix.slice(1) });
    else if (!switches.includes(name))
      options.push({ name, value: suffix === '' ? (rest.shift() ?? '') : suffix });
    else {
      options.push({ name, value: 'true' });
      // The rest of a group such as `-itd` is read as the next argument.
      if (suffix !== '') rest.unshift(`-${suffix}`);
    }
  }
  return { options, rest };
}

/** The last occurrence of an option counts. */
function findValue(options: readonly Option[], ...names: readonly string[]): string | undefined {
  return options.findLast(({ name }) => names.includes(name))?.value;
}

/** Whether the whole word is a variable or a command substitution. */
function isUnexpanded(word: string | undefined): boolean {
  return word === unknownText || /^\$+\{?\w+\}?$/.test(word ?? '');
}
