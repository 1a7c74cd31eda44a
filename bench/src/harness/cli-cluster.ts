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
  readonly #program: string;
  readonly #name = `bench-${process.pid}`;
  readonly #home = realpathSync(mkdtempSync(join(tmpdir(), 'corral-bench-')));
  readonly #options = { cwd: this.#home, env: { ...environment, CORRAL_HOME: this.#home } };

  constructor(tree: string) {
    this.#program = join(tree, 'node_modules/.bin/corral');
    // The cluster's daemon would outlive an interrupted benchmark.
    process.once('exit', this.#remove);
  }

  /** Returns the command's duration in seconds. Rejects with its error output if it fails. */
  async time(command: string, ...flags: readonly string[]): Promise<number> {
    const startedAt = performance.now();
    await this.#run(command, flags);
    return (performance.now() - startedAt) / 1000;
  }

  async up(...flags: readonly string[]): Promise<ClusterStatus> {
    return JSON.parse(await this.#run('up', [...flags, '-o', 'json'])) as ClusterStatus;
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse(await this.#run('status', ['-o', 'json'])) as ClusterStatus;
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
      .filter(({ value }) => value.startsWith(`${this.#home}/`))
      .filter(({ value }) => nodes.some(({ name }) => value.split('#')[1] === name))
      .map(({ pid }) => pid);
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#remove);
    this.#remove();
  }

  async #run(command: string, flags: readonly string[]): Promise<string> {
    const options = { ...this.#options, maxBuffer: Infinity };
    const result = promisify(execFile)(this.#program, [command, this.#name, ...flags], options);
    trackChild(result.child);
    return (await result).stdout;
  }

  readonly #remove = (): void => {
    const { status, stderr } = spawnSync(this.#program, ['down', this.#name], this.#options);
    if (status === 0) rmSync(this.#home, { recursive: true, force: true });
    else process.stderr.write(`cannot remove the cluster in ${this.#home}: ${String(stderr)}\n`);
  };
}
