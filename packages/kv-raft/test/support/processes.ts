// Runs real etcd2 processes on this test process's loopback addresses, optionally with injected
// disk errors.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { afterAll, onTestFinished } from 'vitest';
import { ownNetwork } from './own-network.js';

const program = join(import.meta.dirname, '../../bin/etcd2.js');
const built = existsSync(join(import.meta.dirname, '../../dist/main.js'));
const traces = spawnSync('strace', ['-V']).status === 0;

/** Whether tests with processes can run. If not, one line on stderr says what is missing. */
export const canRun = say(built, 'packages/kv-raft is not built');
export const canInject = say(canRun && traces, 'strace is not installed, or nothing is built');

function say(can: boolean, missing: string): boolean {
  if (!can) process.stderr.write(`tests with etcd2 processes are skipped: ${missing}\n`);
  return can;
}

/** The names, addresses and data directories of a cluster's members, and their running processes. */
export class Machines {
  readonly folder = mkdtempSync(join(tmpdir(), 'corral-etcd2-'));
  readonly #names: readonly string[];
  readonly #running = new Map<Machine, string>();

  private constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** Creates a cluster that is cleaned up after the current test. */
  static forTest(names: readonly string[]): Machines {
    const machines = new Machines(names);
    onTestFinished(() => machines.end());
    return machines;
  }

  /**
   * Returns a getter for a cluster that the current `describe` block shares. The cluster is created
   * on first use.
   */
  static forAll(names: readonly string[]): () => Machines {
    let machines: Machines | undefined;
    afterAll(() => machines?.end());
    return () => (machines ??= new Machines(names));
  }

  async end(): Promise<void> {
    const running = [...this.#running.keys()];
    for (const machine of running) machine.child.kill('SIGKILL');
    await Promise.all(running.map(({ exit }) => exit));
    rmSync(this.folder, { recursive: true, force: true });
  }

  dataDir(name: string): string {
    return join(this.folder, name);
  }

  clientUrl(name: string): string {
    return `http://${ownNetwork}.${this.#names.indexOf(name) + 1}:2379`;
  }

  /** Starts a member. `straceArgs` are the strace arguments that inject disk errors. */
  start(name: string, inject: readonly string[] = []): Machine {
    const peer = (one: string): string => this.clientUrl(one).replace(/2379$/, '2380');
    const flags = {
      name,
      'data-dir': this.dataDir(name),
      'listen-client-urls': this.clientUrl(name),
      'advertise-client-urls': this.clientUrl(name),
      'listen-peer-urls': peer(name),
      'initial-advertise-peer-urls': peer(name),
      'initial-cluster': this.#names.map((one) => `${one}=${peer(one)}`).join(','),
    };
    const words = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
    const command = [process.execPath, program, ...words];
    // With -D, strace runs as a detached grandchild, so the pid and exit code are the member's.
    const tracer = [
      'strace',
      '-D',
      '-f',
      '-qq',
      '-o',
      join(this.folder, `${name}.trace`),
      ...inject,
    ];
    const [file = '', ...args] = inject.length === 0 ? command : [...tracer, ...command];
    const machine = new Machine(spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] }));
    this.#running.set(machine, name);
    void machine.exit.then(() => this.#running.delete(machine));
    return machine;
  }

  runs(name: string): boolean {
    return [...this.#running.values()].includes(name);
  }

  /** Stops the member gracefully, if it is running. */
  async stop(name: string): Promise<void> {
    for (const [machine, one] of this.#running) if (one === name) await machine.stop();
  }

  /** Waits until a linearizable read succeeds on the member. */
  async serves(name: string): Promise<void> {
    await poll(async () => ((await this.get(name, '')) === undefined ? undefined : true), {
      clock: systemClock,
      what: `${name} serves`,
      timeoutMs: 40_000,
    });
  }

  /** Returns true if the write was acknowledged. */
  async put(name: string, key: string, value: string): Promise<boolean> {
    const answer = await this.#ask(name, key, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
      body: `value=${value}`,
    });
    return answer?.ok === true;
  }

  /** Returns the response, or undefined if the request failed. */
  async #ask(name: string, key: string, init: RequestInit = {}): Promise<Response | undefined> {
    const url = `${this.clientUrl(name)}/v2/keys/${key}${init.method === 'PUT' ? '' : '?quorum=true'}`;
    return fetch(url, { ...init, signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
  }

  /** Returns the body of a linearizable read, or undefined if it failed. */
  async get(name: string, key: string): Promise<string | undefined> {
    const answer = await this.#ask(name, key);
    return answer?.ok === true ? answer.text() : undefined;
  }

  /** Writes a key, and returns the status and body of the response as text. */
  async putText(name: string, key: string): Promise<string> {
    const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
    const answer = await this.#ask(name, key, { method: 'PUT', headers, body: 'value=x' });
    return answer === undefined ? 'no response' : `${answer.status} ${await answer.text()}`;
  }
}

export class Machine {
  readonly child: ChildProcess;
  /** Resolves to the exit code or the signal name. */
  readonly exit: Promise<number | string>;
  stderr = '';

  constructor(child: ChildProcess) {
    this.child = child;
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
    this.exit = new Promise((resolve) => {
      child.once('close', (code, signal) => resolve(code ?? signal ?? 'unknown'));
    });
  }

  /** Stops the process gracefully. */
  async stop(): Promise<void> {
    this.child.kill('SIGTERM');
    await this.exit;
  }
}
