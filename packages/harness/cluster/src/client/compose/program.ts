// Guesses which program a container runs, so that a check can tell replicas from other uses of the same image, such
// as a monitor or a setup job. Arguments hardly count, because those of a primary and its replicas differ. Does no I/O.
import { posix } from 'node:path';
import { splitCommands } from '../../nodes/process/host-fallback/shell-commands.js';
import type { Service } from './config.js';
import type { ServiceImage } from './images.js';

const shellPattern = /^(ba|da|a|z)?sh$/;
const wrapperPattern = /entrypoint|^(exec|env|tini|dumb-init|--|\w+=.*)$/;
const userSwitchPattern = /^(gosu|su-exec)$/;
const interpreterPattern = /^(python[\d.]*|node|deno|bun|ruby|perl|php|java|dotnet)$/;
/** Like an interpreter, a task runner is named before the script or task that tells its containers apart. */
const runnerPattern = /^(np[mx]|pnpm|yarn|bundle|poetry|pipenv|uv|go|cargo|make|celery)$/;
const runnerArgumentPattern = /^(-.*|run|run-script|exec|task)$/;
/** Only the directory of such a file tells the programs of one image apart. */
const entryFilePattern = /[^/.]+\/(index|main|app|server)\.\w+$/;
/** A subcommand counts as part of the program, unless it is only the role of a replica. */
const subcommandPattern =
  /^(?!(leader|follower|primary|secondary|replica|master|slave|standby|join)$)([a-z][a-z-]{2,}|[a-z_.]+:[a-z_:-]+)$/;

export function guessProgram({ entrypoint, command }: Service, { config }: ServiceImage): string {
  const imageEntrypoint = [config.Entrypoint ?? []].flat();
  const args = command ?? (entrypoint ? [] : (config.Cmd ?? []));
  const words = unwrap([...(entrypoint ?? imageEntrypoint), ...args]);
  // An entrypoint script usually passes mere options or a configuration file to the image's own program.
  const [program = '', subcommand = ''] = /^-|\.conf$|^$/.test(words[0] ?? '')
    ? unwrap([...imageEntrypoint, ...(config.Cmd ?? [])])
    : words;
  const mode = words.includes('--sentinel')
    ? 'sentinel'
    : (subcommandPattern.exec(subcommand)?.[0] ?? '');
  const name = entryFilePattern.exec(program)?.[0] ?? posix.basename(program);
  // Replicas may each have their own script, such as node1.sh.
  return `${name.replaceAll(/\d+/g, '')} ${mode}`.trim();
}

/** Removes the programs that only start the next one. A shell script usually stands for its last command. */
function unwrap(words: readonly string[]): readonly string[] {
  const [first = '', ...rest] = words;
  const name = first.includes('=') ? first : posix.basename(first);
  if (wrapperPattern.test(name)) return unwrap(rest);
  if (userSwitchPattern.test(name)) return unwrap(rest.slice(1));
  if (interpreterPattern.test(name) || runnerPattern.test(name)) {
    const index = rest.findIndex((word) => !runnerArgumentPattern.test(word));
    return index < 0 ? rest : unwrap(rest.slice(index));
  }
  if (!shellPattern.test(name)) return words;
  const flagIndex = rest.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word));
  if (flagIndex < 0) return unwrap(rest);
  // A server may run in the background, or pipe its output into another program.
  const [script = ''] = (rest[flagIndex + 1] ?? '').split(/(?<![&>])&(?![&>])|\|\s*tee\b/);
  const commands = splitCommands(script).map((command) => command.words);
  return unwrap(commands.findLast(([word = 'fi']) => !['fi', 'done'].includes(word)) ?? []);
}
