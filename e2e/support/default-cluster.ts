// Boots a cluster with a plain `corral up`, and uses it as a user would: only through the built
// commands and the addresses that they print.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import type { ClusterStatus, RuntimeKind } from '@corral/cluster';

export type RunResult = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

export type RunOptions = {
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
};

export type RunningCommand = {
  readonly output: { readonly stdout: string; readonly stderr: string };
  readonly exited: Promise<RunResult>;
  stop(): Promise<RunResult>;
  /** Sends SIGKILL, and does not wait for the command's children. */
  kill(): Promise<void>;
};

const cliDir = dirname(createRequire(import.meta.url).resolve('@corral/cli/package.json'));
/** The directory in which npm links this repository's commands. */
export const binDir = join(cliDir, '../../node_modules/.bin');

export class DefaultCluster implements AsyncDisposable {
  /**
   * The temporary CORRAL_HOME, which is also the working directory of commands. Its name contains
   * the pid, so that a later test run can remove it if this process is killed.
   */
  readonly home = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  /** The client URLs that `corral up` printed. */
  urls: readonly string[] = [];
  readonly #runtime: RuntimeKind;

  private constructor(runtime: RuntimeKind) {
    this.#runtime = runtime;
  }

  static async up(
    runtime: RuntimeKind = 'process',
    ...flags: readonly string[]
  ): Promise<DefaultCluster> {
    const cluster = new DefaultCluster(runtime);
    try {
      const endpoints = /^ {2}store +(\S+)$/m.exec(await cluster.corral('up', ...flags))?.[1];
      if (endpoints === undefined) throw new Error('corral up printed no addresses');
      cluster.urls = endpoints.split(',');
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Runs `corral` and returns its stdout. Rejects if the exit code is not 0. */
  async corral(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(['corral', ...args]);
    if (code !== 0) throw new Error(`corral ${args.join(' ')} exited with ${code}\n${stderr}`);
    return stdout;
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse((await this.run(['corral', 'status', '-o', 'json'])).stdout) as ClusterStatus;
  }

  run(command: readonly string[], options?: RunOptions): Promise<RunResult> {
    return this.start(command, options).exited;
  }

  start([program = '', ...args]: readonly string[], options: RunOptions = {}): RunningCommand {
    const inheritedEnv = Object.entries(process.env).filter(
      ([name]) => !/^(ETCD|CORRAL_NAME)/.test(name),
    );
    const env = {
      ...Object.fromEntries(inheritedEnv),
      CORRAL_HOME: this.home,
      CORRAL_RUNTIME: this.#runtime,
      CORRAL_NAME: 'default',
      PATH: `${binDir}${delimiter}${process.env['PATH'] ?? ''}`,
      ...options.env,
    };
    const child = spawn(program, args, { cwd: this.home, env });
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => (output[stream] += text));
    }
    // A command may exit without reading its input.
    child.stdin.on('error', () => undefined).end(options.input ?? '');
    const exited = once(child, 'close').then(() => ({ code: child.exitCode, ...output }));
    const stop = (): Promise<RunResult> => {
      child.kill();
      return exited;
    };
    const kill = async (): Promise<void> => {
      if (child.kill('SIGKILL')) await once(child, 'exit');
    };
    return { output, exited, stop, kill };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.run(['corral', 'down', '--all']);
    rmSync(this.home, { recursive: true, force: true });
  }
}
