// What every command gets: streams, environment, where state lives. Commands never touch process.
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

export type Leave = { readonly undoing: string; readonly hint: Hint };

export type Context = {
  readonly streams: Streams;
  readonly terminal: Terminal;
  /** For programs that are run by us, and for what is copied: bytes. */
  readonly ends: Ends;
  /** Where relative paths of this machine begin. */
  readonly folder: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly home: string;
  /** Aborts at the first Ctrl-C. */
  readonly signal: AbortSignal;
  /** Asks the person at the keyboard; absent where there is none. */
  readonly ask?:
    | ((question: string, how?: { readonly isSecret?: boolean }) => Promise<string>)
    | undefined;
  /** Others see the words of a command line in lists of processes: from now on no more. */
  readonly hideWords?: (() => void) | undefined;
  /** Ctrl-C says `undoing`, in a sentence; a second one leaves at once, and says how to go on. Undefined: nothing is left to undo. */
  readonly onLeave: (leave: Leave | undefined) => void;
};

/** $CORRAL_HOME, else the XDG state folder. */
export function stateHome(environment: Readonly<Record<string, string | undefined>>): string {
  const own = environment['CORRAL_HOME'];
  if (own !== undefined && own !== '') return own;
  const state = environment['XDG_STATE_HOME'];
  const base =
    state === undefined || state === '' ? join(homeDirectory(), '.local', 'state') : state;
  return join(base, 'corral');
}

/** Words for people, on stdout: the result. Data go to `streams.stdout` as they are. */
export function show(context: Context, text: string): void {
  context.streams.stdout(readable(context, text));
}

/** Words for people, on stderr: progress, hints, warnings, errors. */
export function tell(context: Context, text: string): void {
  context.streams.stderr(readable(context, text));
}

/** Commands in a text as they can be given here: `npx corral up` where npm has found `corral`. */
export function pasteable({ environment }: Context, text: string): string {
  const script = environment['npm_lifecycle_script'] ?? '';
  if (!/(^|[\s'"])corral($|[\s'"])/.test(script)) return text;
  const npx = npxBefore(environment);
  // A text may pass twice.
  return text
    .split(`${npx}corral`)
    .map((part) => part.replace(/(?<![\w./@:=-]|npx )corral(?= [a-z])/g, () => `${npx}corral`))
    .join(`${npx}corral`);
}

/** Where npx finds no `corral` it fetches the package of that name, which is another project's. */
function npxBefore(environment: Context['environment']): string {
  const { npm_config_local_prefix: project, npm_config_package: named } = environment;
  // npm puts an empty line between the values of a list.
  if (named) return `npx -p ${named.split('\n\n').map(shellQuote).join(' -p ')} `;
  const has = (path: string): boolean => project !== undefined && existsSync(join(project, path));
  if (!has('node_modules/.bin/corral')) return '';
  return has('packages/cli/bin/corral') ? 'npx ' : 'npx --no-install ';
}

function readable(context: Context, text: string): string {
  const said = pasteable(context, printable(text));
  return context.terminal.unicode ? said : toAscii(said);
}

/** Stands around the control codes of our own. Nobody can write it into the name of a unit or a file. */
const mark = randomUUID();

/** A control code for a text that is shown or told. */
export function controlCode(code: string): string {
  return `${mark}${code}${mark}`;
}

/** As a terminal may get it: names and messages come from files of others, whose control codes are escaped. */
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

/** For texts that are shown or told. */
export function colours({ terminal }: Context, stream: 'stdout' | 'stderr'): Colours {
  const painter = pc.createColors(terminal.colour[stream]);
  const paint = (name: ColourName): Paint => {
    const [begin = '', end = ''] = painter[name](' ').split(' ').map(controlCode);
    return (text) => (terminal.colour[stream] ? `${begin}${text}${end}` : text);
  };
  return Object.fromEntries(colourNames.map((name) => [name, paint(name)])) as Colours;
}
