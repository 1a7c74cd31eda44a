// Finds the containers that a command line starts with `docker run` or `docker start`. The Docker command may
// be in the arguments of another program, because any program may be a wrapper. Does no I/O.
import { posix } from 'node:path';
import { splitCommands, unknownText } from '../../process/host-fallback/shell-commands.js';

export type DockerStart = {
  readonly command: 'run' | 'start';
  /**
   * The names of the started containers. Empty if the command names none, or does not use this node's Docker
   * daemon.
   */
  readonly names: readonly string[];
  /** Set for a `docker run` whose client waits for the container to exit. */
  readonly isAttachedRun: boolean;
  /**
   * Set if `--name` comes after an unexpanded variable. If that variable holds the image and not options,
   * `--name` is an argument of the container's program, and does not name the container. A container with
   * that name therefore matches only if its image starts with this prefix.
   */
  readonly imagePrefix?: string;
};

type Option = { readonly name: string; readonly value: string };

/** The options that take no value, from `docker --help`, `docker run --help` and `docker start --help`. */
export const dockerBooleanFlags = {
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

/** Matches the programs that run their arguments on another machine, or only treat them as text. */
const nonWrapperPattern = /^(ssh|fleetctl|kubectl|etcdctl|echo|printf|logger|p?grep|pkill)$/;
const dockerPattern = /^(?!-)[^=]*\bdocker$/;
/** Matches the words after which `docker` is the name of a user, a group or a lock file. */
const namePrefixPattern = /^(-[ugG]?|--user|--group|su|sg|flock)$/;
const localHostPattern =
  /^(|unix:\/\/((\/var)?\/run\/docker\.sock)?|(tcp:\/\/)?(localhost|127\.0\.0\.1|0\.0\.0\.0|)(:\d+)?)$/;

/**
 * Returns each `docker run` and `docker start` in a command line. `argv` starts with the program.
 * `dockerHost` is the value of DOCKER_HOST that the program inherits.
 */
export function findDockerStarts(argv: readonly string[], dockerHost = ''): readonly DockerStart[] {
  const starts: DockerStart[] = [];
  let host = dockerHost;
  for (const [i, word] of argv.entries()) {
    if (/\s/.test(word)) starts.push(...parseScript(word.replace(/^--\w+=/, ''), host));
    else if (nonWrapperPattern.test(posix.basename(word))) break;
    else if (dockerPattern.test(word) && !namePrefixPattern.test(posix.basename(argv[i - 1] ?? '')))
      return [...starts, ...parseDocker(argv.slice(i + 1), host)];
    else host = findDockerHost([word]) ?? host;
  }
  return starts;
}

export function findDockerHost(assignments: readonly string[]): string | undefined {
  return assignments.findLast((word) => word.startsWith('DOCKER_HOST='))?.replace(/^\w+=/, '');
}

function parseScript(script: string, dockerHost: string): readonly DockerStart[] {
  const commands = splitCommands(script).map(({ words }) => words);
  const exports = commands.filter(([name]) => name === 'export').flat();
  const host = findDockerHost(exports) ?? dockerHost;
  return commands.flatMap((words) => findDockerStarts(words, host));
}

function parseDocker(args: readonly string[], dockerHost: string): readonly DockerStart[] {
  const { options, rest } = readOptions(args, dockerBooleanFlags.global);
  const [command, ...commandArgs] = rest[0] === 'container' ? rest.slice(1) : rest;
  if (command !== 'run' && command !== 'start') return [];
  const start = command === 'run' ? parseRun(commandArgs) : parseStart(commandArgs);
  const host = findValue(options, 'H', 'host') ?? dockerHost;
  const isLocal =
    (localHostPattern.test(host) || host.includes('$')) &&
    (findValue(options, 'c', 'context') ?? 'default') === 'default';
  return [{ ...start, command, names: isLocal ? start.names : [] }];
}

/**
 * Parses the arguments of `docker run`. Docker reads options only up to the image. The later arguments belong
 * to the container's program.
 */
function parseRun(args: readonly string[]): Omit<DockerStart, 'command'> {
  const leadingArgs = readOptions(args, dockerBooleanFlags.run);
  let { options, rest } = leadingArgs;
  let wordAfterName: string | undefined;
  while (isUnexpanded(rest[0])) {
    const next = readOptions(rest.slice(1), dockerBooleanFlags.run);
    if (findValue(next.options, 'name') !== undefined) [wordAfterName] = next.rest;
    [options, rest] = [[...options, ...next.options], next.rest];
  }
  // Read `--detach` as true for the same values as Go's strconv.ParseBool.
  const isAttachedRun = !/^(1|t|true)$/i.test(findValue(options, 'd', 'detach') ?? '');
  const leadingName = findValue(leadingArgs.options, 'name');
  if (leadingName !== undefined) return { names: [leadingName], isAttachedRun };
  const name = findValue(options, 'name');
  if (name === undefined || wordAfterName === undefined) return { names: [], isAttachedRun };
  // Cut the image name off at the first variable or command substitution, whose value is unknown here.
  const imagePrefix = wordAfterName.replace(new RegExp(`[$${unknownText}].*`), '');
  return { names: [name], isAttachedRun, imagePrefix };
}

/** Parses the arguments of `docker start`. Options may come before, between and after the container names. */
function parseStart(args: readonly string[]): Omit<DockerStart, 'command'> {
  const [name, ...rest] = readOptions(args, dockerBooleanFlags.start).rest;
  const names = name === undefined ? [] : [name, ...parseStart(rest).names];
  return { names, isAttachedRun: false };
}

/**
 * Reads the options up to the first positional argument, as Docker's flag library spf13/pflag does.
 * `switches` lists the options that take no value.
 */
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

/** Returns the value of the last option that has one of these names. */
function findValue(options: readonly Option[], ...names: readonly string[]): string | undefined {
  return options.findLast(({ name }) => names.includes(name))?.value;
}

/** Whether the whole word is a variable or a command substitution. */
function isUnexpanded(word: string | undefined): boolean {
  return word === unknownText || /^\$+(\w+|[@*]|\{[^}]*\})$/.test(word ?? '');
}
