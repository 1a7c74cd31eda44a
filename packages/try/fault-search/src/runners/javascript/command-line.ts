// Parses and edits the command lines of programs that run on Node.
import { basename } from 'node:path';

/** Matches the flags of Node whose value may be the next argument. */
const valueFlagPattern = new RegExp(
  `^(-r|-C|--(${[
    'require|import|loader|experimental-loader|conditions|env-file(-if-exists)?|input-type|title|tsconfig',
    'disable-warning|redirect-warnings|unhandled-rejections|dns-result-order|icu-data-dir',
    'experimental-(config-file|default-type|specifier-resolution|test-isolation)|openssl-config',
    'allow-fs-(read|write)|watch-path|watch-kill-signal|localstorage-file|max-http-header-size',
    'test-(name-pattern|skip-pattern|reporter|reporter-destination|concurrency|timeout|shard)',
    'test-(isolation|global-setup|rerun-failures|random-seed|coverage-[a-z]+)',
  ].join('|')}))$`,
);

type NodeCommand = {
  readonly node: string;
  /** Each entry is a flag, followed by its value if that is a separate argument. */
  readonly flags: readonly (readonly string[])[];
  /** The script and its arguments, or the files of `--test`. */
  readonly operands: readonly string[];
};

/**
 * Splits a `node` command into its flags and operands, and returns undefined for other programs. It also accepts
 * tsx, which passes its flags on to Node.
 */
export function parseNodeCommand([node = '', ...args]: readonly string[]): NodeCommand | undefined {
  if (!/^(node(js|\d+)?|tsx)$/.test(basename(node))) return undefined;
  const flags: string[][] = [];
  while (args[0]?.startsWith('-') === true) {
    const flag = args.splice(0, valueFlagPattern.test(args[0]) ? 2 : 1);
    if (flag[0] === '--') break;
    flags.push(flag);
  }
  return { node, flags, operands: args };
}

type ProgramCommand = {
  /** The command up to and including the program: `mocha`, or `node --inspect node_modules/mocha/bin/mocha.js`. */
  readonly program: readonly string[];
  readonly args: readonly string[];
};

/**
 * Splits a command into its program and arguments. Returns undefined unless the program's file name, without its
 * extension, matches `namePattern`.
 */
export function parseProgramCommand(
  command: readonly string[],
  namePattern: RegExp,
): ProgramCommand | undefined {
  const node = parseNodeCommand(command);
  const [path = '', ...args] = node?.operands ?? command;
  if (!namePattern.test(basename(path).replace(/\.[cm]?js$/, ''))) return undefined;
  // Only accept a script in node_modules or a bin directory. The user's own script may have a runner's name.
  const isScript = node !== undefined || /\.[cm]?js$/.test(path);
  if (isScript && !/(^|\/)(node_modules|\.?bin)\//.test(path)) return undefined;
  return { program: command.slice(0, command.length - args.length), args };
}

/** Removes the given flags, as `--flag` or `--flag=value`. For `valueFlags`, `--flag value` is removed too. */
export function removeFlags(
  args: readonly string[],
  booleanFlags: readonly string[],
  valueFlags: readonly string[] = [],
): readonly string[] {
  return args.filter((arg, index) => {
    const [name = ''] = arg.split('=');
    const previous = args[index - 1] ?? '';
    if (valueFlags.includes(previous)) return false;
    if (booleanFlags.includes(previous) && /^(true|false)$/.test(arg)) return false;
    return !booleanFlags.includes(name) && !valueFlags.includes(name);
  });
}

/** Removes a flag that takes all arguments up to the next flag as its values. */
export function removeListFlag(args: readonly string[], flag: string): readonly string[] {
  let isInList = false;
  return args.filter((arg) => {
    if (arg.startsWith('-')) isInList = arg.split('=')[0] === flag;
    return !isInList;
  });
}

/** Adds flags after the user's, but before any `--`. */
export function addFlags(args: readonly string[], flags: readonly string[]): readonly string[] {
  return args.toSpliced(args.includes('--') ? args.indexOf('--') : args.length, 0, ...flags);
}
