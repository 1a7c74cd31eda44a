// The user's own command that breaks and heals a cluster, run by a shell: its last word is `start` or `stop`.
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, readSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  ClusterError,
  errorMessage,
  escapeControls,
  systemClock,
  systemErrorCode,
} from '@corral/kit';

export type Action = 'start' | 'stop';

export type CommandOptions = {
  /** A command line for `sh`. */
  readonly command: string;
  /** The file that gets its output. */
  readonly log: string;
  /** Where it runs; default: where this process does. */
  readonly folder?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
};

export type Ended = {
  /** Undefined when we ended it. */
  readonly exitCode: number | undefined;
  /** Its output, in one line. */
  readonly said: string;
};

/** From an order to end to the end by force. */
const graceMs = 3_000;
const saidMax = 200;

/**
 * Resolves when the command has ended by itself, or was ended with all of its process group because `signal`
 * said so. Programs that it has left in the background go on, and may go on writing to the log.
 */
export async function runCommand(
  { command, log, folder, environment }: CommandOptions,
  action: Action,
  signal: AbortSignal,
): Promise<Ended> {
  const line = `${command} ${action}`;
  mkdirSync(dirname(log), { recursive: true });
  const file = openSync(log, 'a+');
  try {
    writeSync(file, `# ${new Date(systemClock.wallTime()).toISOString()} ${line}\n`);
    const from = fstatSync(file).size;
    const exitCode = await run(line, { file, folder, environment, signal });
    const bytes = Buffer.alloc(Math.min(64 * 1024, fstatSync(file).size - from));
    const length = readSync(file, bytes, 0, bytes.length, from);
    return { exitCode, said: inOneLine(bytes.toString('utf8', 0, length)) };
  } finally {
    closeSync(file);
  }
}

function run(
  line: string,
  how: Pick<CommandOptions, 'folder' | 'environment'> & {
    readonly file: number;
    readonly signal: AbortSignal;
  },
): Promise<number | undefined> {
  const { file, folder, environment, signal } = how;
  return new Promise((resolve, reject) => {
    // A group of its own: Ctrl-C is for us, who then heal what it has broken.
    const child = spawn('/bin/sh', ['-c', line], {
      detached: true,
      stdio: ['ignore', file, file],
      env: environment,
      ...(folder === undefined ? {} : { cwd: folder }),
    });
    let isOurs = false;
    let force: { cancel(): void } | undefined;
    const end = (): void => {
      isOurs = true;
      signalGroup(child.pid, 'SIGTERM');
      force = systemClock.setTimer(graceMs, () => signalGroup(child.pid, 'SIGKILL'));
    };
    const onEnd = (): void => {
      signal.removeEventListener('abort', end);
      force?.cancel();
    };
    child.once('error', (error) => {
      onEnd();
      const message = `cannot run the nemesis command: ${errorMessage(error)}`;
      reject(new ClusterError('E_FAILED', message, { cause: error }));
    });
    child.once('exit', (code) => {
      onEnd();
      if (isOurs) signalGroup(child.pid, 'SIGKILL');
      resolve(isOurs ? undefined : (code ?? 1));
    });
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
}

function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, signal);
  } catch (error) {
    // All of them have ended.
    if (systemErrorCode(error) !== 'ESRCH') throw error;
  }
}

function inOneLine(text: string): string {
  const lines = text.split(/\r?\n|\r/).map((line) => escapeControls(line.trim()));
  const said = lines.filter((line) => line !== '').join(' · ');
  return said.length > saidMax ? `${said.slice(0, saidMax)}…` : said;
}
