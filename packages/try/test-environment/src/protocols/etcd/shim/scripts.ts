// Generates the scripts of the `etcd` shim. The shim asks Corral which server to run and then execs
// it, so every signal sent to the shim's PID reaches the server, including SIGKILL and SIGSTOP.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findTool, shellQuote } from '@corral/kit';

/** The JSON request that the shim's client script sends to Corral. */
export type ShimRequest = {
  readonly secret: string;
  readonly pid: number;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The environment variables that start with `ETCD_`. */
  readonly variables: Readonly<Record<string, string>>;
};

export type ShimResponse = {
  readonly command: readonly string[];
  /** Environment variables that the server must not inherit. */
  readonly unset: readonly string[];
  /** Messages that the shim prints to stderr. */
  readonly notes: readonly string[];
};

/** The server inherits a FIFO on this descriptor, so EOF on the FIFO means that the server has exited. */
export const livenessFd = 9;

export function fifoPath(dir: string, pid: number | '$$'): string {
  return join(dir, `life-${pid}`);
}

/**
 * Writes the `etcd` shim and its client script to `dir`. The shim runs `server` directly if it cannot reach
 * Corral. The scripts use absolute paths, because a test suite may pass an empty environment.
 */
export function writeScripts(
  dir: string,
  { port, secret, server }: { port: number; secret: string; server: readonly string[] },
): void {
  const clientPath = join(dir, 'client.cjs');
  writeFileSync(clientPath, renderClientScript(port, secret), { mode: 0o600 });
  const mkfifo = shellQuote(findTool('mkfifo', undefined) ?? 'mkfifo');
  const fifo = `${shellQuote(dir)}/${fifoPath('', '$$')}`;
  const script = `#!/bin/sh
# Options for the suite's Node, such as loaders and coverage, are not for Corral's programs.
unset NODE_OPTIONS NODE_V8_COVERAGE CORRAL_ETCD_SHIM
if ${mkfifo} ${fifo} && exec ${livenessFd}<>${fifo} && corral_response=$(${toCommandLine([process.execPath, clientPath])} $$ "$@"); then
  eval "$corral_response"
fi
echo 'corral: this etcd cannot reach the corral process that runs the tests, so no faults are injected into its requests' >&2
exec ${toCommandLine(server)} "$@"
`;
  writeFileSync(join(dir, 'etcd'), script, { mode: 0o700 });
}

export function renderResponse({ command, unset, notes }: ShimResponse): string {
  return [
    ...notes.map((note) => `printf '%s\\n' ${shellQuote(`corral: ${note}`)} >&2\n`),
    ...unset.map((name) => `unset ${name}\n`),
    `exec ${toCommandLine(command)}\n`,
  ].join('');
}

function renderClientScript(port: number, secret: string): string {
  return `const [pid, ...args] = process.argv.slice(2);
const variables = Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith('ETCD_')));
const request = { secret: '${secret}', pid: Number(pid), args, cwd: process.cwd(), variables };
const corral = require('node:net').connect(${port}, '127.0.0.1');
corral.on('error', () => process.exit(1));
corral.write(JSON.stringify(request) + '\\n');
corral.pipe(process.stdout.on('error', () => process.exit(1)));
`;
}

function toCommandLine(args: readonly string[]): string {
  return args.map(shellQuote).join(' ');
}
