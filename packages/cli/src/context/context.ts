// The context that every command receives: streams, environment and state directory. Commands use
// it instead of the global `process`.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Stdio } from '@corral/cluster';
import { escapeControls, homeDirectory, shellQuote, shortenMessage } from '@corral/kit';
import type { Hint } from '@corral/kit';
import pc from 'picocolors';
import { toAscii } from './terminal.js';
import type { Terminal } from './terminal.js';

type Streams = {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
};

/**
 * The messages to print on Ctrl-C. `undoing` describes the cleanup that the first Ctrl-C starts.
 * `hint` tells the user what to do if a second Ctrl-C exits immediately.
 */
export type InterruptNotice = { readonly undoing: string; readonly hint: Hint };

export type Context = {
  readonly streams: Streams;
  readonly terminal: Terminal;
  /** The raw stdio streams, for child processes and for binary data such as archives. */
  readonly ends: Stdio;
  /** The working directory, against which relative paths on the host are resolved. */
  readonly folder: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Corral's state directory. */
  readonly home: string;
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal;
  /** Prompts the user. Undefined if the session is not interactive. */
  readonly ask?:
    | ((question: string, options?: { readonly isSecret?: boolean }) => Promise<string>)
    | undefined;
  /** Removes the command's arguments from the process list, where other users can read them. */
  readonly hideWords?: (() => void) | undefined;
  /** Sets the messages for Ctrl-C. Pass undefined when nothing is left to undo. */
  readonly onLeave: (notice: InterruptNotice | undefined) => void;
  /**
   * Lets the command continue if its stdout or stderr is a closed pipe. By default, a closed pipe aborts
   * `signal`.
   */
  readonly ignoreClosedPipes?: (() => void) | undefined;
  /** Ends the waits for an unresponsive daemon or a lock. Call it when the command's timeout has expired. */
  readonly abandonStalledWaits?: (() => void) | undefined;
  /** Rewords an error before it is reported. `corral run` sets this for the fault commands that it runs. */
  readonly adaptError?: (error: unknown) => unknown;
};

export function stateHome(environment: Readonly<Record<string, string | undefined>>): string {
  const corralHome = environment['CORRAL_HOME'];
  if (corralHome !== undefined && corralHome !== '') return corralHome;
  const xdgStateHome = environment['XDG_STATE_HOME'];
  const base =
    xdgStateHome === undefined || xdgStateHome === ''
      ? join(homeDirectory(), '.local', 'state')
      : xdgStateHome;
  return join(base, 'corral');
}

/** Prints a human-readable result to stdout. Machine-readable data goes directly to `streams.stdout` instead. */
export function printOut(context: Context, text: string): void {
  context.streams.stdout(formatForTerminal(context, text));
}

/** Prints human-readable progress, hints, warnings and errors to stderr, without overlong quotations. */
export function printErr(context: Context, text: string): void {
  context.streams.stderr(shortenMessage(formatForTerminal(context, text)));
}

/**
 * Rewrites `corral up` in a message as `npx corral up` if Corral was started through npm, so that
 * the user can paste the command.
 */
export function withNpxPrefix({ environment }: Context, text: string): string {
  const script = environment['npm_lifecycle_script'] ?? '';
  if (!/(^|[\s'"])corral($|[\s'"])/.test(script)) return text;
  const npx = findNpxPrefix(environment);
  // Skip commands that already have the prefix, because a text may pass through here twice.
  return text
    .split(`${npx}corral`)
    .map((part) => part.replace(/(?<![\w./@:=-]|npx )corral(?= [a-z])/g, () => `${npx}corral`))
    .join(`${npx}corral`);
}

/**
 * Returns the npx prefix to put before `corral` in suggested commands, or an empty string. The prefix must
 * resolve to this installation, because npx otherwise downloads an unrelated package named `corral`.
 */
function findNpxPrefix(environment: Context['environment']): string {
  const { npm_config_local_prefix: project, npm_config_package: packages } = environment;
  // Repeat each `-p` option that npx was given. In the variable, npm separates them with an empty line.
  if (packages) return `npx -p ${packages.split('\n\n').map(shellQuote).join(' -p ')} `;
  const existsInProject = (path: string): boolean =>
    project !== undefined && existsSync(join(project, path));
  if (!existsInProject('node_modules/.bin/corral')) return '';
  return existsInProject('packages/cli/bin/corral') ? 'npx ' : 'npx --no-install ';
}

function formatForTerminal(context: Context, text: string): string {
  const escaped = withNpxPrefix(context, escapeForTerminal(text));
  return context.terminal.unicode ? escaped : toAscii(escaped);
}

/**
 * Surrounds the terminal control codes that Corral itself emits. It is random, so that a unit name
 * or file name cannot forge it.
 */
const controlCodeDelimiter = randomUUID();

/** Marks a control code as trusted, so that `printOut` and `printErr` do not escape it. */
export function controlCode(code: string): string {
  return `${controlCodeDelimiter}${code}${controlCodeDelimiter}`;
}

/**
 * Escapes control characters other than newlines, tabs and Corral's own codes, because names and
 * messages may come from untrusted files.
 */
export function escapeForTerminal(text: string): string {
  const parts = text.split(controlCodeDelimiter);
  return parts
    .map((part, i) => (i % 2 === 1 ? part : part.split('\n').map(escapeControls).join('\n')))
    .join('');
}

type Colorize = (text: string) => string;
type Colors = Pick<ReturnType<typeof pc.createColors>, ColorName>;
type ColorName = (typeof colorNames)[number];
const colorNames = ['bold', 'dim', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan'] as const;

/** Returns color functions for text that is passed to `printOut` or `printErr`. */
export function createColors({ terminal }: Context, stream: 'stdout' | 'stderr'): Colors {
  const palette = pc.createColors(terminal.colour[stream]);
  const createColorizer = (name: ColorName): Colorize => {
    const [openCode = '', closeCode = ''] = palette[name](' ').split(' ').map(controlCode);
    return (text) => (terminal.colour[stream] ? `${openCode}${text}${closeCode}` : text);
  };
  return Object.fromEntries(colorNames.map((name) => [name, createColorizer(name)])) as Colors;
}
