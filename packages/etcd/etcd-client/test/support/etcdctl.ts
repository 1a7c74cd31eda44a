// Runs command lines with Corral's etcdctl, in this process, or with the real etcdctl.
import { spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { onTestFinished } from 'vitest';
import type { Io } from '../../src/command-line/io.js';
import { runEtcdctl } from '../../src/etcdctl/run.js';
import { selectApi } from '../../src/etcdctl/select-api.js';
import { runEtcdctl3 } from '../../src/etcdctl3/run.js';
import { realEtcdctl } from './servers.js';

export type RunResult = { readonly stdout: string; readonly stderr: string; readonly code: number };

export type RunOptions = {
  readonly endpoints?: string;
  readonly input?: string | undefined;
  readonly environment?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  readonly runProgram?: Io['runProgram'];
  readonly resolveSrv?: Io['resolveSrv'];
  readonly stdout?: Io['stdout'];
};

/** On a busy machine, etcdctl's default timeouts of a few seconds may be too short. */
export const longTimeouts = { ETCDCTL_COMMAND_TIMEOUT: '60s', ETCDCTL_DIAL_TIMEOUT: '60s' };

export type Runner = (args: readonly string[], options?: RunOptions) => Promise<RunResult>;

export const runCorralV2 = inProcessRunner(runEtcdctl);
/** Runs Corral's v2 etcdctl as if ETCDCTL_API were unset, and strips the warnings about the other API. */
export const runCorralDualApi: Runner = async (args, options) => {
  const result = await inProcessRunner((argv, io) =>
    runEtcdctl(argv, { ...io, mayUseBothApis: true }),
  )(args, options);
  return { ...result, stderr: result.stderr.replace(/^Warning: .*\n( {2}.*\n)*/gm, '') };
};
export const runRealV2 = realRunner('2');
export const runCorralV3 = inProcessRunner(runEtcdctl3);
export const runRealV3 = realRunner('3');
/** Selects the API as the executable does, but never falls back to v3 if a server lacks v2. */
export const runCorral = inProcessRunner((args, io) => {
  const apiVariable = io.environment['ETCDCTL_API'];
  const run = selectApi(args, apiVariable) === '3' ? runEtcdctl3 : runEtcdctl;
  return run(args, { ...io, mayUseBothApis: apiVariable === undefined });
});

/** Starts our etcdctl as a process with piped standard input and output. It is killed when the test ends. */
export function startEtcdctl(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): ChildProcessByStdio<Writable, Readable, null> {
  const program = join(import.meta.dirname, '../../bin/etcdctl.js');
  const child = spawn(process.execPath, [program, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: environment,
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

function inProcessRunner(run: (args: readonly string[], io: Io) => Promise<number>): Runner {
  return async (args, { endpoints, input, environment, resolveSrv, ...options } = {}) => {
    const output: Buffer[] = [];
    let stderr = '';
    const stdout = (text: string | Uint8Array): void =>
      void output.push(Buffer.from(text as string));
    const code = await run(args, {
      stdout: options.stdout ?? stdout,
      stderr: (text) => void (stderr += text),
      readInput: () => Promise.resolve(input ?? ''),
      readLine: () => Promise.resolve(input?.split('\n')[0] ?? ''),
      async *readLines() {
        const text = Buffer.from(input ?? '').toString('latin1');
        yield* await Promise.resolve(text.split('\n').slice(0, -1));
      },
      readPassword: (prompt) => {
        stdout(`${prompt}\n`);
        return Promise.resolve(input?.split('\n')[0] ?? '');
      },
      environment: { ETCDCTL_ENDPOINTS: endpoints, ...environment },
      runProgram:
        options.runProgram ?? (() => Promise.reject(new Error('this test provides no runProgram'))),
      signal: options.signal ?? new AbortController().signal,
      ...(resolveSrv === undefined ? {} : { resolveSrv }),
    });
    return { stdout: Buffer.concat(output).toString(), stderr, code };
  };
}

function realRunner(api: '2' | '3'): Runner {
  return async (args, { endpoints = '', input = '', environment } = {}) => {
    const child = spawn(realEtcdctl, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: {
        // The real etcdctl runs stty before it prompts for a password.
        PATH: '/usr/bin:/bin',
        ETCDCTL_API: api,
        ETCDCTL_ENDPOINTS: endpoints,
        // Shortens the startup time.
        GOMAXPROCS: '1',
        ...environment,
      },
    });
    const [stdout, stderr]: [Buffer[], Buffer[]] = [[], []];
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
    const [code] = (await once(child, 'close')) as [number | null];
    const [stdoutText, stderrText] = [stdout, stderr].map((chunks) =>
      Buffer.concat(chunks).toString(),
    );
    return { stdout: stdoutText ?? '', stderr: stderrText ?? '', code: code ?? -1 };
  };
}
