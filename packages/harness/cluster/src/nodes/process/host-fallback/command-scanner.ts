// Finds the paths and programs that a command line or a shell script names. This catches mistakes,
// not attacks: a path that is computed, or read from a file, is not found. When in doubt, text
// counts as a path.
import { readdirSync } from 'node:fs';
import { basename, isAbsolute } from 'node:path';
import { programNamesIn } from '@corral/kit';
import type { Environment } from '../../../model/runtime/provider.js';
import { splitCommands, unknownText } from './shell-commands.js';

export type Reference =
  /** `path` is absolute, but not normalized. */
  | { readonly kind: 'path'; readonly path: string }
  /** `isElevated` is set under sudo or a similar program, which resets PATH. */
  | { readonly kind: 'program'; readonly name: string; readonly isElevated: boolean };

type ScannerOptions = {
  readonly cwd: string;
  readonly environment: Environment;
  /** Directories whose names are never split, even if they contain a space or another delimiter. */
  readonly knownDirs: readonly string[];
};

const sudoLikePrograms = ['sudo', 'doas', 'pkexec', 'su', 'runuser'];
/** Programs and shell keywords that are followed by another command. */
const wrappers = new Set([
  ...sudoLikePrograms,
  ...'builtin command corral env exec flock nice nohup setsid stdbuf time timeout watch xargs'.split(
    ' ',
  ),
  ...'! { do elif else if then until while'.split(' '),
]);
/** Matches an option, a variable assignment, or a number such as a timeout. */
const nonProgramPattern = /^(-|\w+=|[\d.]+[a-z]?$)/;
/** Matches a wrapper's argument that is followed by a value, such as a user, a signal or a lock file. */
const valueFollowsPattern = /^(-[gksu]|--(user|group|signal|kill-after)|(.*\/)?flock)$/;
const shellPattern = /^((a|ba|da|fi|k|z)?sh|su|runuser|flock)$/;
const scriptFlagPattern = /^-[a-zA-Z]*c$/;

const etcdctlFileFlagPattern = /^--?([\w-]+-(file|dir)|(dest-)?(cacert|cert|key)|snap)(=|$)/;
const keyPrefixFlagPattern = /^--?[\w-]+-prefix(=|$)/;

/** Matches URLs, except those that name a local file. */
const urlPattern = /\b(?!file:|unix)[a-z][a-z\d+]*:\/\/[^\s'"]*/gi;
const variablePrefixPattern = /\$\{(\w+)\}(?=\/)|\$(\w+)(?=\/)|(?<![^\s=])~(?=\/|$)/g;
/** Matches `/`, `--root=/`, `-C/` and `/{etc,var}`, but not the delimiter of cut or awk. */
const rootArgPattern = /^(?!-[dF]\/$)([\w-]+=|-[a-zA-Z]+)?\/+($|\{)/;

/**
 * Finds the paths and programs in shell commands. A scanner tracks `cd`, so use the same one for all parts of
 * a script.
 */
export class CommandScanner {
  readonly #environment: Environment;
  /** Matches the parts of a word that may be a path, such as the value of an option or a string in code. */
  readonly #fragmentPattern: RegExp;
  /**
   * The words of the script so far, without any `=value`. They include the name of every variable that the
   * script has set, whether with `=`, `for` or `read`.
   */
  readonly #scriptWords = new Set<string>();
  #cwd: string;

  constructor({ cwd, environment, knownDirs }: ScannerOptions) {
    this.#cwd = cwd;
    this.#environment = environment;
    const parts = [
      ...knownDirs.map((text) => RegExp.escape(text)),
      String.raw`[^\s'"\x60=:,;|&<>(){}@]`,
    ];
    this.#fragmentPattern = new RegExp(`(?<![})])(?:${parts.join('|')})+`, 'g');
  }

  *scanScript(script: string, isElevated = false): Generator<Reference> {
    for (const { words, redirections } of splitCommands(script)) {
      for (const word of words) this.#scriptWords.add(word.replace(/=.*/s, ''));
      yield* this.#scanWords(redirections);
      yield* this.scanCommand(words, isElevated);
    }
  }

  *scanCommand(words: readonly string[], inheritsElevation = false): Generator<Reference> {
    const { prefix, program, args } = splitAtProgram(words);
    const isElevated =
      inheritsElevation || prefix.some((word) => sudoLikePrograms.includes(basename(word)));
    const name = basename(program);
    // Do not report the program after `command -v`, which looks it up without running it.
    if (!/\bcommand -[vV]\b/.test(prefix.join(' ')))
      yield { kind: 'program', name: program, isElevated };
    if (name === 'eval') {
      yield* this.scanScript(args.join(' '), isElevated);
    } else if (name === 'etcdctl') {
      const { fileArgs, nestedCommand } = classifyEtcdctlArgs(args);
      // Also scan arguments that span several lines. They may really be later commands, because an apostrophe
      // in a here-document makes the following lines look like one argument.
      const multilineArgs = args.filter((arg) => arg.includes('\n'));
      yield* this.#scanWords([...prefix, program, ...fileArgs, ...multilineArgs]);
      if (nestedCommand.length > 0) yield* this.scanCommand(nestedCommand, isElevated);
    } else if (programNamesIn('process nodes').includes(name)) {
      // Skip the arguments of systemctl and journalctl. Both open no files, and only talk to the node's control
      // socket.
      yield* this.#scanWords([...prefix, program]);
    } else if (programNamesIn('everywhere').includes(name)) {
      const otherArgs = args.filter((_, index) => !hasFlag(args, index, keyPrefixFlagPattern));
      yield* this.#scanWords([...prefix, program, ...otherArgs]);
    } else {
      const scriptIndex = findScriptIndex(words);
      yield* this.#scanWords(words.filter((_, index) => index !== scriptIndex));
      const script = words[scriptIndex];
      if (script !== undefined) yield* this.scanScript(script, isElevated);
    }
    if (name === 'cd' || name === 'pushd') {
      const dir = args.find((arg) => !arg.startsWith('-')) ?? '~';
      this.#cwd = this.#toAbsolute(this.#expand(dir));
    }
  }

  *#scanWords(words: readonly string[]): Generator<Reference> {
    for (const word of words) {
      const text = this.#expand(word).replace(urlPattern, ' ');
      if (rootArgPattern.test(text)) yield { kind: 'path', path: '/' };
      for (const [fragment] of text.matchAll(this.#fragmentPattern)) {
        const path = fragment.replace(/^-[a-zA-Z]*(?=[/.])/, '');
        // Skip a lone slash. Inside a longer word, it is a division sign or a delimiter, not the root
        // directory.
        if (/^\/+$/.test(path)) continue;
        for (const match of expandTopLevelGlob(this.#toAbsolute(path))) {
          yield { kind: 'path', path: match };
        }
      }
    }
  }

  /** Expands `~` and the variables that start a path. */
  #expand(word: string): string {
    return word.replace(variablePrefixPattern, (_, braced?: string, bare?: string) => {
      const name = braced ?? bare ?? 'HOME';
      if (name === 'PWD') return this.#cwd;
      // Expand an unset variable to nothing, as the shell does, so that `$ROOT/etc` becomes `/etc`. If the
      // script may set the variable itself, treat its value as unknown.
      const isSetByScript = this.#scriptWords.has(name) || /^\d/.test(name);
      return this.#environment[name] ?? (isSetByScript ? unknownText : '');
    });
  }

  #toAbsolute(path: string): string {
    return isAbsolute(path) ? path : `${this.#cwd}/${path}`;
  }
}

/** Whether the command starts a shell that reads its commands from stdin. */
export function readsScriptFromStdin(words: readonly string[]): boolean {
  const { prefix, program, args } = splitAtProgram(words);
  const script = words[findScriptIndex(words)];
  if (script !== undefined)
    return splitCommands(script).some((command) => readsScriptFromStdin(command.words));
  if (program === '') return prefix.some((word) => sudoLikePrograms.includes(basename(word)));
  const hasScriptFile = args.some(
    (arg, index) =>
      /^(?![-+]|\/dev\/(stdin|fd\/0)$)./.test(arg) && !/^-\w*o$/.test(args[index - 1] ?? ''),
  );
  return (
    shellPattern.test(basename(program)) &&
    (!hasScriptFile || args.some((arg) => /^-[a-z]*s/.test(arg)))
  );
}

/**
 * Splits a command into its program and arguments. `prefix` holds the words before the program, such as
 * `sudo -u core` or `timeout 5`.
 */
function splitAtProgram(words: readonly string[]): {
  readonly prefix: readonly string[];
  readonly program: string;
  readonly args: readonly string[];
} {
  const scriptIndex = findScriptIndex(words);
  const index = words.findIndex(
    (word, i) =>
      !wrappers.has(basename(word)) &&
      !nonProgramPattern.test(word) &&
      !takesValue(words.slice(0, i)) &&
      i !== scriptIndex,
  );
  if (index === -1) return { prefix: words, program: '', args: [] };
  const [program = '', ...args] = words.slice(index);
  return { prefix: words.slice(0, index), program, args };
}

/**
 * Whether the word after `prefix` is a wrapper's value, such as a user name. Unlike other wrappers' -s,
 * sudo's takes no value.
 */
function takesValue(prefix: readonly string[]): boolean {
  const [previous = '', last = ''] = ['', '', ...prefix].slice(-2);
  return (
    valueFollowsPattern.test(last) &&
    !(last === '-s' && sudoLikePrograms.includes(basename(previous)))
  );
}

/** Returns the index of SCRIPT in `sh -c SCRIPT`, or -1. */
function findScriptIndex(words: readonly string[]): number {
  const shellIndex = words.findIndex((word) => shellPattern.test(basename(word)));
  if (shellIndex === -1) return -1;
  return words.findIndex((_, i) => i > shellIndex && scriptFlagPattern.test(words[i - 1] ?? ''));
}

/**
 * Picks out the arguments of etcdctl that name files or form a nested command. The other arguments are keys
 * and values, which must not be scanned because they often look like paths.
 */
function classifyEtcdctlArgs(allArgs: readonly string[]): {
  readonly fileArgs: readonly string[];
  readonly nestedCommand: readonly string[];
} {
  const nestedStart = findNestedCommand(allArgs);
  const args = allArgs.slice(0, nestedStart);
  const snapshotIndex = args.indexOf('snapshot');
  const takesSnapshotFile =
    snapshotIndex !== -1 &&
    args.slice(snapshotIndex).some((arg) => /^(save|restore|status)$/.test(arg));
  return {
    fileArgs: args.filter(
      (_, index) =>
        hasFlag(args, index, etcdctlFileFlagPattern) ||
        (takesSnapshotFile && index > snapshotIndex),
    ),
    nestedCommand: allArgs.slice(nestedStart),
  };
}

/**
 * Returns the index in `args` of the command that etcdctl runs, as for `exec-watch`. Returns `args.length` if
 * there is none.
 */
function findNestedCommand(args: readonly string[]): number {
  const subcommandIndex = args.findIndex((arg) => /^(exec-watch|lock|watch)$/.test(arg));
  if (subcommandIndex === -1) return args.length;
  const separatorIndex = args.indexOf('--', subcommandIndex);
  if (separatorIndex !== -1) return separatorIndex + 1;
  if (args[subcommandIndex] === 'watch') return args.length;
  const keyIndex = args.findIndex((arg, i) => i > subcommandIndex && !nonProgramPattern.test(arg));
  return keyIndex === -1 ? args.length : keyIndex + 1;
}

/** Whether `args[index]` is a flag that matches `pattern`, or the separate value of such a flag. */
function hasFlag(args: readonly string[], index: number, pattern: RegExp): boolean {
  const previous = args[index - 1] ?? '';
  return pattern.test(args[index] ?? '') || (pattern.test(previous) && !previous.includes('='));
}

/**
 * Expands the wildcards in a path's first component against the host's root directory. Later wildcards stay,
 * because they cannot change which top-level directory the path is in.
 */
function expandTopLevelGlob(path: string): readonly string[] {
  const [, glob, rest = ''] = /^\/+([^/]*[*?[][^/]*)(.*)$/s.exec(path) ?? [];
  if (glob === undefined) return [path];
  const source = glob.replace(/\[[^\]]*\]|[^]/g, (part) => {
    if (part === '*') return '.*';
    return part === '?' || part.length > 1 ? '.' : RegExp.escape(part);
  });
  const pattern = new RegExp(`^${source}$`);
  return readdirSync('/').flatMap((name) => (pattern.test(name) ? [`/${name}${rest}`] : []));
}
