// The context that every command receives: streams, environment and state directory. Commands use
// it instead of the global `process`.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Ends } from '@corral/cluster';
import { escapeControls, homeDirectory, shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import pc from 'picocolors';
import { toAscii } from './terminal.js';
import type { Terminal } from './terminal.js';

export type Streams = {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
};

/**
 * The messages for Ctrl-C. `undoing` describes the cleanup that the first Ctrl-C starts. `hint`
 * says how to continue after a second one.
 */
export type Leave = { readonly undoing: string; readonly hint: Hint };

export type Context = {
  readonly streams: Streams;
  readonly terminal: Terminal;
  /** The raw stdio streams, for child processes and for binary data such as archives. */
  readonly ends: Ends;
  /** The working directory, against which relative paths on the host are resolved. */
  readonly folder: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly home: string;
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal;
  /** Prompts the user. Undefined if the session is not interactive. */
  readonly ask?:
    | ((question: string, how?: { readonly isSecret?: boolean }) => Promise<string>)
    | undefined;
  /** Removes the command's arguments from the process list, where other users can read them. */
  readonly hideWords?: (() => void) | undefined;
  /**
   * Sets the messages for Ctrl-C. The first Ctrl-C prints `undoing`, and a second one prints `hint`
   * and exits immediately. Pass undefined when nothing is left to undo.
   */
  readonly onLeave: (leave: Leave | undefined) => void;
};

/** Returns Corral's state directory: `$CORRAL_HOME`, or else `corral` in the XDG state directory. */
export function stateHome(environment: Readonly<Record<string, string | undefined>>): string {
  const own = environment['CORRAL_HOME'];
  if (own !== undefined && own !== '') return own;
  const state = environment['XDG_STATE_HOME'];
  const base =
    state === undefined || state === '' ? join(homeDirectory(), '.local', 'state') : state;
  return join(base, 'corral');
}

/** Prints a human-readable result to stdout. Machine-readable data goes directly to `streams.stdout` instead. */
export function show(context: Context, text: string): void {
  context.streams.stdout(readable(context, text));
}

/** Prints human-readable progress, hints, warnings and errors to stderr. */
export function tell(context: Context, text: string): void {
  context.streams.stderr(readable(context, text));
}

/**
 * Rewrites `corral up` in a message as `npx corral up` if Corral was started through npm, so that
 * the user can paste the command.
 */
export function pasteable({ environment }: Context, text: string): string {
  const script = environment['npm_lifecycle_script'] ?? '';
  if (!/(^|[\s'"])corral($|[\s'"])/.test(script)) return text;
  const npx = npxBefore(environment);
  // Skip commands that already have the prefix, because a text may pass through here twice.
  return text
    .split(`${npx}corral`)
    .map((part) => part.replace(/(?<![\w./@:=-]|npx )corral(?= [a-z])/g, () => `${npx}corral`))
    .join(`${npx}corral`);
}

/**
 * Returns an npx prefix that is safe to suggest. If npx finds no local `corral`, it downloads an
 * unrelated package of that name.
 */
function npxBefore(environment: Context['environment']): string {
  const { npm_config_local_prefix: project, npm_config_package: named } = environment;
  // npm separates the values of a list with an empty line.
  if (named) return `npx -p ${named.split('\n\n').map(shellQuote).join(' -p ')} `;
  const has = (path: string): boolean => project !== undefined && existsSync(join(project, path));
  if (!has('node_modules/.bin/corral')) return '';
  return has('packages/cli/bin/corral') ? 'npx ' : 'npx --no-install ';
}

function readable(context: Context, text: string): string {
  const said = pasteable(context, printable(text));
  return context.terminal.unicode ? said : toAscii(said);
}

/**
 * Delimits Corral's own control codes. It is random, so that it cannot be forged in the name of a
 * unit or a file.
 */
const mark = randomUUID();

/** Marks a control code as trusted, so that `printOut` and `printErr` do not escape it. */
export function controlCode(code: string): string {
  return `${mark}${code}${mark}`;
}

/**
 * Escapes control characters other than newlines and Corral's own codes, because names and messages
 * may come from untrusted files.
 */
export function printable(text: string): string {
  const parts = text.split(mark);
  return parts
    .map((part, i) => (i % 2 === 1 ? part : part.split('\n').map(escapeControls).join('\n')))
    .join('');
}

type Paint = (text: string) => string;
type Colours = Pick<ReturnType<typeof pc.createColors>, ColourName>;
type ColourName = (typeof colourNames)[number];
const colourNames = ['bold', 'dim', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan'] as const;

/** Returns color functions for text that is passed to `printOut` or `printErr`. */
export function colours({ terminal }: Context, stream: 'stdout' | 'stderr'): Colours {
  const painter = pc.createColors(terminal.colour[stream]);
  const paint = (name: ColourName): Paint => {
    const [begin = '', end = ''] = painter[name](' ').split(' ').map(controlCode);
    return (text) => (terminal.colour[stream] ? `${begin}${text}${end}` : text);
  };
  return Object.fromEntries(colourNames.map((name) => [name, paint(name)])) as Colours;
}
