// Controls a cluster through the `corral` command of any built clone, in a CORRAL_HOME of its own.
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ClusterStatus, NodeStatus } from '@corral/cluster';
import { listProcessesWithVariable } from '@corral/kit';
import { environment } from './bench-cluster.js';
import { trackChild } from './child-processes.js';

export class CliCluster implements Disposable {
  readonly home = realpathSync(mkdtempSync(join(tmpdir(), 'corral-bench-')));
  readonly #program: string;
  readonly #name = `bench-${process.pid}`;
  readonly #options = {
    cwd: this.home,
    env: {
      ...environment,
      CORRAL_HOME: this.home,
      CORRAL_NAME: this.#name,
      // A project name of its own keeps `docker compose down` away from the user's volumes.
      COMPOSE_PROJECT_NAME: `corral-${this.#name}`,
    },
  };

  constructor(tree: string) {
    this.#program = join(tree, 'node_modules/.bin/corral');
    // The cluster's daemon would outlive an interrupted benchmark.
    process.once('exit', this.#remove);
  }

  /** Returns the command's duration in seconds. Rejects with its error output if it fails. */
  async time(command: string, ...flags: readonly string[]): Promise<number> {
    const startedAt = performance.now();
    await this.corral(command, ...flags);
    return (performance.now() - startedAt) / 1000;
  }

  async up(...flags: readonly string[]): Promise<ClusterStatus> {
    return JSON.parse(await this.corral('up', ...flags, '-o', 'json')) as ClusterStatus;
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse(await this.corral('status', '-o', 'json')) as ClusterStatus;
  }

  corral(...args: readonly string[]): Promise<string> {
    return this.run(this.#program, ...args);
  }

  /** Runs any program in the cluster's home and environment, and returns its output. */
  async run(program: string, ...args: readonly string[]): Promise<string> {
    const result = promisify(execFile)(program, args, { ...this.#options, maxBuffer: Infinity });
    trackChild(result.child);
    return (await result).stdout;
  }

  /** Returns the processes from which all other processes of `nodes` descend. */
  findRootPids(nodes: readonly NodeStatus[]): readonly number[] {
    const containers = nodes.flatMap(({ container }) => container ?? []);
    if (containers.length > 0) {
      const args = ['inspect', '--format', '{{.State.Pid}}', ...containers];
      const pids = execFileSync('docker', args, { encoding: 'utf8' }).split('\n').map(Number);
      return pids.filter((pid) => pid > 0);
    }
    return listProcessesWithVariable('CORRAL_NODE')
      .filter(({ value }) => value.startsWith(`${this.home}/`))
      .filter(({ value }) => nodes.some(({ name }) => value.split('#')[1] === name))
      .map(({ pid }) => pid);
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#remove);
    this.#remove();
  }

  readonly #remove = (): void => {
    const args = ['down', this.#name, '--if-exists'];
    const { status, stderr } = spawnSync(this.#program, args, this.#options);
    if (status === 0) rmSync(this.home, { recursive: true, force: true });
    else process.stderr.write(`cannot remove the cluster in ${this.home}: ${String(stderr)}\n`);
  };
}
