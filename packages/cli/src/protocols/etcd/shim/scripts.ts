// The files of the `etcd` shim. It asks Corral what to run, and then becomes that server: every signal to its pid
// reaches the server, also SIGKILL and SIGSTOP.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findTool, shellQuote } from '@corral/kit';

export type Question = {
  readonly secret: string;
  readonly pid: number;
  readonly words: readonly string[];
  readonly cwd: string;
  /** Those that begin with ETCD_. */
  readonly variables: Readonly<Record<string, string>>;
};

export type Answer = {
  readonly command: readonly string[];
  /** Variables that the server must not see. */
  readonly unset: readonly string[];
  /** For stderr. */
  readonly notes: readonly string[];
};

/** The server inherits this descriptor of a FIFO, so the FIFO's end of file is the server's end. */
export const lifeDescriptor = 9;

export function fifoOf(directory: string, pid: number | '$$'): string {
  return join(directory, `life-${pid}`);
}

/** `server` is what runs when Corral cannot be reached. All paths are absolute: a suite may give no environment. */
export function writeScripts(
  directory: string,
  { port, secret, server }: { port: number; secret: string; server: readonly string[] },
): void {
  const asker = join(directory, 'ask.cjs');
  writeFileSync(asker, askerFor(port, secret), { mode: 0o600 });
  const mkfifo = shellQuote(findTool('mkfifo', undefined) ?? 'mkfifo');
  const fifo = `${shellQuote(directory)}/${fifoOf('', '$$')}`;
  const script = `#!/bin/sh
# Options for the suite's Node, such as loaders and coverage, are not for Corral's programs.
unset NODE_OPTIONS NODE_V8_COVERAGE CORRAL_ETCD_SHIM
if ${mkfifo} ${fifo} && exec ${lifeDescriptor}<>${fifo} && corral_answer=$(${lineOf([process.execPath, asker])} $$ "$@"); then
  eval "$corral_answer"
fi
echo 'corral: this etcd cannot reach the corral process that runs the tests, so no faults are injected into its requests' >&2
exec ${lineOf(server)} "$@"
`;
  writeFileSync(join(directory, 'etcd'), script, { mode: 0o700 });
}

/** As the shim evaluates it. */
export function answerText({ command, unset, notes }: Answer): string {
  return [
    ...notes.map((note) => `printf '%s\\n' ${shellQuote(`corral: ${note}`)} >&2\n`),
    ...unset.map((name) => `unset ${name}\n`),
    `exec ${lineOf(command)}\n`,
  ].join('');
}

function askerFor(port: number, secret: string): string {
  return `const [pid, ...words] = process.argv.slice(2);
const variables = Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith('ETCD_')));
const question = { secret: '${secret}', pid: Number(pid), words, cwd: process.cwd(), variables };
const corral = require('node:net').connect(${port}, '127.0.0.1');
corral.on('error', () => process.exit(1));
corral.write(JSON.stringify(question) + '\\n');
corral.pipe(process.stdout.on('error', () => process.exit(1)));
`;
}

function lineOf(words: readonly string[]): string {
  return words.map(shellQuote).join(' ');
}
