// Runs the command in this process with streams that are kept, or as a process of its own.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { chooseRuntime } from '@corral/cluster';
import { reportNotTested } from '@corral/kit/testing';
import { runCommand } from '../src/program.js';
import type { Leave } from '../src/context/context.js';
import type { Terminal } from '../src/context/terminal.js';

export type Ran = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

/** No terminal, but a locale that has symbols. */
export const plainTerminal: Terminal = {
  live: false,
  screen: false,
  colour: { stdout: false, stderr: false },
  unicode: true,
  width: 80,
};

/** Whether nodes can be containers here; where not, that is told. */
export async function hasEngine(): Promise<boolean> {
  const { runtime, why } = await chooseRuntime(process.env);
  if (runtime !== 'docker') reportNotTested(`containers are not tested here: ${why}`);
  return runtime === 'docker';
}

/** A folder for clusters that goes away with the test, or with its file: `newHome(afterAll)`. */
export function newHome(onEnd: (undo: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-cli-'));
  onEnd(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

export async function inProcess(
  words: readonly string[],
  options: {
    readonly home: string;
    /** The working folder; default `home`. */
    readonly folder?: string;
    readonly environment?: Record<string, string>;
    readonly terminal?: Partial<Terminal>;
    readonly ask?: (question: string) => Promise<string>;
    readonly signal?: AbortSignal;
    readonly stdin?: Buffer;
    readonly onLeave?: (leave: Leave | undefined) => void;
    /** Sees results as they come. */
    readonly onStdout?: (text: string) => void;
    /** Sees progress as it comes. */
    readonly onStderr?: (text: string) => void;
  },
): Promise<Ran> {
  let stdout = '';
  let stderr = '';
  const collect = (add: (text: string) => void): Writable =>
    new Writable({
      write: (data: Buffer, _encoding, done) => {
        add(data.toString());
        done();
      },
    });
  const code = await runCommand(words, {
    ends: {
      stdin: options.stdin === undefined ? undefined : Readable.from([options.stdin]),
      stdout: collect((text) => (stdout += text)),
      stderr: collect((text) => (stderr += text)),
    },
    folder: options.folder ?? options.home,
    streams: {
      stdout: (text) => {
        stdout += text;
        options.onStdout?.(text);
      },
      stderr: (text) => {
        stderr += text;
        options.onStderr?.(text);
      },
    },
    terminal: { ...plainTerminal, ...options.terminal },
    ask: options.ask,
    onLeave: options.onLeave ?? (() => undefined),
    environment: {
      CORRAL_RUNTIME: 'process',
      PATH: process.env['PATH'] ?? '',
      ...options.environment,
    },
    home: options.home,
    signal: options.signal ?? new AbortController().signal,
  });
  return { code, stdout, stderr };
}

const bin = join(import.meta.dirname, '../bin/corral.js');
/** What the word `corral` runs. */
export const launcher = join(import.meta.dirname, '../bin/corral');

/** What the built program sees: nothing that the one who tests has set for clusters of his own. */
export function environmentOf(home: string): NodeJS.ProcessEnv {
  const foreign = /^(npm_|CORRAL_|GITHUB_ACTIONS$|FORCE_COLOR$)/;
  const inherited = Object.entries(process.env).filter(([name]) => !foreign.test(name));
  return {
    ...Object.fromEntries(inherited),
    CORRAL_HOME: home,
    CI: 'true',
    CORRAL_RUNTIME: 'process',
    LC_ALL: 'C.UTF-8',
  };
}

/** The built program, or another command line that ends with its words. `onOutput` sees stderr and stdout as they come, and may signal the process. */
export function asProcess(
  words: readonly string[],
  options: {
    readonly home: string;
    /** The working folder; default `home`. */
    readonly folder?: string;
    readonly environment?: Record<string, string>;
    readonly by?: readonly string[];
    readonly onOutput?: (text: string, kill: (signal: NodeJS.Signals) => void) => void;
  },
): Promise<Ran> {
  const env = { ...environmentOf(options.home), ...options.environment };
  const [file = '', ...first] = options.by ?? [process.execPath, bin];
  const child = spawn(file, [...first, ...words], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  const look = (text: string): void => options.onOutput?.(text, (signal) => child.kill(signal));
  child.stdout.on('data', (data: Buffer) => {
    stdout += data.toString();
    look(data.toString());
  });
  child.stderr.on('data', (data: Buffer) => {
    stderr += data.toString();
    look(data.toString());
  });
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, stdout, stderr })));
}
