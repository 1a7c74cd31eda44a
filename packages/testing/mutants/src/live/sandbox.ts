// A temporary directory in which commands run with a TMPDIR and a CORRAL_HOME of their own. Closing it
// removes their clusters, processes and files. If this process is killed first, `corral gc` does that.
import { closeSync, existsSync, openSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { RunProcesses, startProcess } from '@corral/kit';
import { makeTempDir, removeTempDir } from '@corral/kit/temporary';
import { repoRoot } from '../trial/plant.js';

export type Environment = Readonly<Record<string, string | undefined>>;

export type SandboxOptions = {
  readonly environment: Environment;
  readonly signal: AbortSignal;
  /** Whether commands can reach Docker. If they cannot, the tests that need containers are skipped. */
  readonly hasContainers?: boolean;
};

export type CommandResult = {
  /** Undefined if a signal ended the command. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
};

/** These would select another cluster, store or API than the default, or belong to an outer test run. */
const ignoredVariablePattern =
  /^(CORRAL_(NAME|STORE|API|TESTS|TEST_RESULTS|NOT_TESTED)$|VITEST|FORCE_COLOR$)/;
/** Only stops a command that hangs. The whole suite needs six minutes on an idle machine. */
const commandTimeoutMs = 30 * 60_000;
const removalTimeoutMs = 60_000;

export class Sandbox {
  readonly dir = makeTempDir();
  /** The output of all commands so far. */
  log = '';
  readonly #processes = RunProcesses.create();
  readonly #environment: Environment;
  readonly #signal: AbortSignal;

  constructor({ environment, signal, hasContainers = false }: SandboxOptions) {
    this.#signal = signal;
    const isIgnored = (name: string): boolean =>
      ignoredVariablePattern.test(name) || (!hasContainers && name.startsWith('DOCKER_'));
    this.#environment = {
      ...Object.fromEntries(Object.entries(environment).filter(([name]) => !isIgnored(name))),
      TMPDIR: this.dir,
      CORRAL_HOME: join(this.dir, 'home'),
      CORRAL_RUNTIME: 'process',
      ...(!hasContainers && { DOCKER_HOST: `unix://${this.dir}/no-docker` }),
      NO_COLOR: '1',
    };
  }

  /** Runs Node with `args`. Throws if the command times out or the signal is aborted. */
  runNode(args: readonly string[], cwd = this.dir): Promise<CommandResult> {
    const env = this.#environment;
    return this.#run(args, { cwd, env, timeoutMs: commandTimeoutMs, signal: this.#signal });
  }

  async close(): Promise<void> {
    // Use the working tree's command, because the bug may break the one in the copy.
    const removeClusters = [join(repoRoot, 'packages/cli/bin/corral.js'), 'down', '--all', '--yes'];
    for (const name of readdirSync(this.dir)) {
      const home = join(this.dir, name);
      const clustersDir = join(home, 'clusters');
      if (!existsSync(clustersDir) || readdirSync(clustersDir).length === 0) continue;
      const env = { ...this.#environment, CORRAL_HOME: home };
      // If this fails, the cluster's processes are killed below.
      await this.#run(removeClusters, { cwd: this.dir, env, timeoutMs: removalTimeoutMs }).catch(
        () => undefined,
      );
    }
    await this.#processes.kill();
    await removeTempDir(this.dir);
  }

  async #run(
    args: readonly string[],
    options: { cwd: string; env: Environment; timeoutMs: number; signal?: AbortSignal },
  ): Promise<CommandResult> {
    const { cwd, timeoutMs, signal } = options;
    signal?.throwIfAborted();
    const command = this.#processes.mark([process.execPath, ...args], options);
    // The output goes to files, because a leftover process would keep a pipe open.
    const [stdoutFile, stderrFile] = [join(this.dir, 'stdout'), join(this.dir, 'stderr')];
    const [stdoutFd, stderrFd] = [openSync(stdoutFile, 'w'), openSync(stderrFile, 'w')];
    const timeout = AbortSignal.timeout(timeoutMs);
    const { exited } = startProcess(command.args, {
      stdio: ['ignore', stdoutFd, stderrFd],
      cwd,
      env: command.env,
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
      group: { graceMs: 0 },
    });
    for (const fd of [stdoutFd, stderrFd]) closeSync(fd);
    const { code: exitCode } = await exited;
    const [stdout, stderr] = [readFileSync(stdoutFile, 'utf8'), readFileSync(stderrFile, 'utf8')];
    this.log += `$ node ${args.join(' ')}\n${stderr}${stdout}\n`;
    signal?.throwIfAborted();
    if (timeout.aborted)
      throw new Error(`${args.join(' ')} timed out after ${timeoutMs / 1_000} s`);
    return { exitCode: exitCode ?? undefined, stdout, stderr };
  }
}
