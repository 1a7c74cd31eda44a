// Command lines of programs that run on Node: which program it is, and its flags.
import { basename } from 'node:path';

/** Node's flags whose value can be the next word. */
const takesValue = new RegExp(
  `^(-r|-C|--(${[
    'require|import|loader|experimental-loader|conditions|env-file(-if-exists)?|input-type|title',
    'disable-warning|redirect-warnings|unhandled-rejections|dns-result-order|icu-data-dir',
    'experimental-(config-file|default-type|specifier-resolution|test-isolation)|openssl-config',
    'allow-fs-(read|write)|watch-path|watch-kill-signal|localstorage-file|max-http-header-size',
    'test-(name-pattern|skip-pattern|reporter|reporter-destination|concurrency|timeout|shard)',
    'test-(isolation|global-setup|rerun-failures|random-seed|coverage-[a-z]+)',
  ].join('|')}))$`,
);

export type NodeCommand = {
  readonly node: string;
  /** Each with its value, if that is a word of its own. */
  readonly flags: readonly (readonly string[])[];
  /** The script and its arguments, or the files of `--test`. */
  readonly rest: readonly string[];
};

export function parseNode([node = '', ...words]: readonly string[]): NodeCommand | undefined {
  if (!/^node(js|\d+)?$/.test(basename(node))) return undefined;
  const flags: string[][] = [];
  while (words[0]?.startsWith('-') === true) {
    const flag = words.splice(0, takesValue.test(words[0]) ? 2 : 1);
    if (flag[0] === '--') break;
    flags.push(flag);
  }
  return { node, flags, rest: words };
}

export type ProgramCommand = {
  /** Up to the program itself: `mocha`, or `node --inspect node_modules/mocha/bin/mocha.js`. */
  readonly start: readonly string[];
  readonly args: readonly string[];
};

/** If the command starts a program whose file name, without extension, matches. */
export function parseProgram(command: readonly string[], name: RegExp): ProgramCommand | undefined {
  const node = parseNode(command);
  const [program = '', ...args] = node?.rest ?? command;
  if (!name.test(basename(program).replace(/\.[cm]?js$/, ''))) return undefined;
  // A script of the user's that happens to have the name is not the runner.
  const isScript = node !== undefined || /\.[cm]?js$/.test(program);
  if (isScript && !/(^|\/)(node_modules|\.?bin)\//.test(program)) return undefined;
  return { start: command.slice(0, command.length - args.length), args };
}

/** Removes flags in the forms `--flag` and `--flag=value`, and those of `withValue` also as `--flag value`. */
export function withoutFlags(
  args: readonly string[],
  switches: readonly string[],
  withValue: readonly string[] = [],
): readonly string[] {
  return args.filter((word, index) => {
    const [name = ''] = word.split('=');
    const before = args[index - 1] ?? '';
    if (withValue.includes(before)) return false;
    if (switches.includes(before) && /^(true|false)$/.test(word)) return false;
    return !switches.includes(name) && !withValue.includes(name);
  });
}

/** Adds flags behind the user's, but before a `--`. */
export function withFlags(args: readonly string[], flags: readonly string[]): readonly string[] {
  return args.toSpliced(args.includes('--') ? args.indexOf('--') : args.length, 0, ...flags);
}
