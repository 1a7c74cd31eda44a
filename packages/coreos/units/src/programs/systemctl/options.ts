// The options of systemctl(1) that work on a node, and those that are accepted but ignored.
import type { ProgramContext, ParsedOptions } from '../program.js';

const boolean = { type: 'boolean' } as const;
const list = { type: 'string', multiple: true } as const;

export const options = {
  all: { ...boolean, short: 'a' },
  type: { ...list, short: 't' },
  state: list,
  failed: boolean,
  property: { ...list, short: 'p' },
  value: boolean,
  timestamp: { type: 'string' },
  now: boolean,
  runtime: boolean,
  quiet: { ...boolean, short: 'q' },
  lines: { type: 'string', short: 'n' },
  plain: boolean,
  'no-legend': boolean,
  'no-block': boolean,
  help: { ...boolean, short: 'h' },
  // Accepted but ignored. A node has no pager, user manager or password prompt. Output is never
  // truncated, and unit files are reread at every start.
  'no-pager': boolean,
  full: { ...boolean, short: 'l' },
  system: boolean,
  force: { ...boolean, short: 'f' },
  'no-reload': boolean,
  'no-ask-password': boolean,
  'no-warn': boolean,
  // Accepted but ignored. A node has no logged-in users who could be warned of a reboot or block it.
  'no-wall': boolean,
  'ignore-inhibitors': { ...boolean, short: 'i' },
} as const;

export type VerbContext = ProgramContext & {
  /** The arguments after the verb. */
  readonly args: readonly string[];
  readonly options: ParsedOptions<typeof options>;
};

/** Implements one systemctl subcommand, and resolves with the exit code. */
export type Verb = (context: VerbContext) => Promise<number>;

/**
 * Flattens a list option, which may be repeated or comma-separated. Returns undefined if the option
 * was not given.
 */
export function splitListOption(
  values: readonly string[] | undefined,
): readonly string[] | undefined {
  return values?.flatMap((value) => value.split(',')).filter((value) => value !== '');
}

/** Returns the verb's arguments, and throws if there are none. */
export function requireArgs({ args }: VerbContext): readonly string[] {
  if (args.length === 0) throw new Error('Too few arguments.');
  return args;
}
