// Test helpers that run the CLI, in this process or as a subprocess, and capture its output.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { runCommand } from '../src/program.js';
import type { Context, InterruptNotice } from '../src/context/context.js';
import type { Terminal } from '../src/context/terminal.js';

export type RunResult = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

export const nonInteractiveTerminal: Terminal = {
  live: false,
  screen: false,
  colour: { stdout: false, stderr: false },
  unicode: true,
  width: 80,
};

/** Creates a temporary `CORRAL_HOME`. Pass `onTestFinished` or `afterAll` to choose when it is removed. */
export function createTempHome(onCleanup: (cleanup: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-cli-'));
  onCleanup(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

export type InProcessOptions = {
  readonly home: string;
  /** Defaults to `home`. */
  readonly cwd?: string;
  readonly environment?: Record<string, string>;
  readonly terminal?: Partial<Terminal>;
  readonly ask?: (question: string) => Promise<string>;
  readonly signal?: AbortSignal;
  readonly stdin?: Buffer;
  readonly onLeave?: (notice: InterruptNotice | undefined) => void;
  readonly ignoreClosedPipes?: () => void;
  readonly onStdout?: (text: string) => void;
  readonly onStderr?: (text: string) => void;
};

export async function runInProcess(
  args: readonly string[],
  options: InProcessOptions,
): Promise<RunResult> {
  const { context, readOutput } = createContext(options);
  return { code: await runCommand(args, context), ...readOutput() };
}

/** Creates the context of a command that runs in this process, and captures what it prints. */
export function createContext(options: InProcessOptions): {
  readonly context: Context;
  readonly readOutput: () => Omit<RunResult, 'code'>;
} {
  let stdout = '';
  let stderr = '';
  const collect = (append: (text: string) => void): Writable =>
    new Writable({
      write: (data: Buffer, _encoding, done) => {
        append(data.toString());
        done();
      },
    });
  const context: Context = {
    ends: {
      stdin: options.stdin === undefined ? undefined : Readable.from([options.stdin]),
      stdout: collect((text) => (stdout += text)),
      stderr: collect((text) => (stderr += text)),
    },
    folder: options.cwd ?? options.home,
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
    terminal: { ...nonInteractiveTerminal, ...options.terminal },
    ask: options.ask,
    onLeave: options.onLeave ?? (() => undefined),
    ignoreClosedPipes: options.ignoreClosedPipes,
    environment: {
      CORRAL_RUNTIME: 'process',
      PATH: process.env['PATH'] ?? '',
      ...options.environment,
    },
    home: options.home,
    signal: options.signal ?? new AbortController().signal,
  };
  return { context, readOutput: () => ({ stdout, stderr }) };
}

const bin = join(import.meta.dirname, '../bin/corral.js');
/** The shell script that is installed as `corral`. */
export const launcher = join(import.meta.dirname, '../bin/corral');

/** Omits variables that would affect the CLI, such as the developer's own `CORRAL_*` settings. */
export function subprocessEnv(home: string): NodeJS.ProcessEnv {
  const excludedPattern = /^(npm_|CORRAL_|GITHUB_ACTIONS$|FORCE_COLOR$)/;
  const inherited = Object.entries(process.env).filter(([name]) => !excludedPattern.test(name));
  return {
    ...Object.fromEntries(inherited),
    CORRAL_HOME: home,
    CI: 'true',
    CORRAL_RUNTIME: 'process',
    LC_ALL: 'C.UTF-8',
  };
}

/**
 * Runs the built CLI, or `options.command` if given, with `args` appended. `onOutput` receives
 * stdout and stderr as they arrive, and can signal the process.
 */
export function runAsSubprocess(
  args: readonly string[],
  options: {
    readonly home: string;
    readonly environment?: Record<string, string>;
    readonly command?: readonly string[];
    readonly onOutput?: (text: string, kill: (signal: NodeJS.Signals) => void) => void;
  },
): Promise<RunResult> {
  const env = { ...subprocessEnv(options.home), ...options.environment };
  const [file = '', ...leadingArgs] = options.command ?? [process.execPath, bin];
  const child = spawn(file, [...leadingArgs, ...args], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  const notify = (text: string): void => options.onOutput?.(text, (signal) => child.kill(signal));
  child.stdout.on('data', (data: Buffer) => {
    stdout += data.toString();
    notify(data.toString());
  });
  child.stderr.on('data', (data: Buffer) => {
    stderr += data.toString();
    notify(data.toString());
  });
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, stdout, stderr })));
}
