// Simulates a small network of machines. Each machine is a Linux namespace with its own interfaces,
// and is removed when the test ends. Nothing here touches the host's network.
import { execFile, spawn, spawnSync } from 'node:child_process';
import type { ChildProcess, ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { reportNotTested } from '@corral/kit/testing';

/** Whether this machine allows network namespaces. If not, reports `feature` as untested, with the reason. */
export function hasNamespaces(feature: string): boolean {
  const probe = spawnSync('unshare', [
    '-nm',
    'sh',
    '-c',
    'mount -t sysfs none /sys && ip link && bridge link && iptables-save',
  ]);
  if (probe.status === 0) return true;
  const reason = probe.error?.message ?? probe.stderr.toString().trim();
  reportNotTested(
    `not tested: ${feature}, since this machine does not allow namespaces: ${reason}`,
  );
  return false;
}

export class Namespace implements AsyncDisposable {
  readonly #children: ChildProcess[] = [];
  readonly #holder: ChildProcess;

  private constructor(holder: ChildProcess) {
    this.#holder = holder;
  }

  static async create(): Promise<Namespace> {
    // This process keeps the namespace alive. It exits with the test process, because its standard
    // input closes then.
    const script = 'mount -t sysfs none /sys && ip link set lo up && echo ready && exec cat';
    const holder = spawn('unshare', ['-nm', 'sh', '-c', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await once(holder.stdout, 'data');
    return new Namespace(holder);
  }

  get pid(): number {
    return this.#holder.pid ?? 0;
  }

  start(
    argv: readonly string[],
    environment: NodeJS.ProcessEnv = {},
  ): ChildProcessByStdio<null, Readable, Readable> {
    const child = spawn('nsenter', this.#nsenterArgs(argv), {
      env: { PATH: process.env['PATH'], ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#children.push(child);
    return child;
  }

  async run(...argv: readonly string[]): Promise<string> {
    return (await promisify(execFile)('nsenter', this.#nsenterArgs(argv))).stdout;
  }

  async ip(...lines: readonly string[]): Promise<void> {
    await this.run('sh', '-c', 'printf %s "$1" | ip -batch -', 'sh', lines.join('\n'));
  }

  /** Connects this namespace to `other` with a veth pair. `peerName` is the interface's name in `other`. */
  async connect(localName: string, other: Namespace, peerName: string): Promise<void> {
    await this.ip(`link add ${localName} type veth peer name ${peerName} netns ${other.pid}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of [...this.#children, this.#holder]) await stopProcess(child);
  }

  #nsenterArgs(argv: readonly string[]): string[] {
    return ['-n', '-m', '-t', String(this.pid), '--', ...argv];
  }
}

export async function stopProcess(
  child: ChildProcess,
  signal: NodeJS.Signals = 'SIGKILL',
): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill(signal);
  await exited;
}
