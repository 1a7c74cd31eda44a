// Runs real etcd2 processes on this test process's loopback addresses, optionally with injected
// disk errors.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { afterAll, onTestFinished } from 'vitest';
import { slowElectionArgs } from './etcd2.js';
import { loopbackPrefix } from './loopback.js';

const program = join(import.meta.dirname, '../../bin/etcd2.js');
const isBuilt = existsSync(join(import.meta.dirname, '../../dist/main.js'));
const hasStrace = spawnSync('strace', ['-V']).status === 0;

/** Whether tests can spawn etcd2 processes. If not, the reason is printed to stderr. */
export const canSpawnEtcd2 = checkPrerequisite(isBuilt, 'packages/kv-raft is not built');
export const canInjectDiskErrors = checkPrerequisite(
  canSpawnEtcd2 && hasStrace,
  'strace is not installed, or nothing is built',
);

function checkPrerequisite(isMet: boolean, missing: string): boolean {
  if (!isMet) process.stderr.write(`tests with etcd2 processes are skipped: ${missing}\n`);
  return isMet;
}

/**
 * A cluster of etcd2 processes. Each member has a fixed address and data directory, and can be
 * started and stopped.
 */
export class ProcessCluster {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-etcd2-'));
  readonly #names: readonly string[];
  readonly #running = new Map<MemberProcess, string>();

  private constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** Creates a cluster that is cleaned up after the current test. */
  static forTest(names: readonly string[]): ProcessCluster {
    const cluster = new ProcessCluster(names);
    onTestFinished(() => cluster.close());
    return cluster;
  }

  /**
   * Returns a getter for a cluster that the current `describe` block shares. The cluster is created
   * on first use.
   */
  static forSuite(names: readonly string[]): () => ProcessCluster {
    let cluster: ProcessCluster | undefined;
    afterAll(() => cluster?.close());
    return () => (cluster ??= new ProcessCluster(names));
  }

  async close(): Promise<void> {
    const running = [...this.#running.keys()];
    for (const member of running) member.child.kill('SIGKILL');
    await Promise.all(running.map(({ exit }) => exit));
    rmSync(this.dir, { recursive: true, force: true });
  }

  dataDir(name: string): string {
    return join(this.dir, name);
  }

  clientUrl(name: string): string {
    return `http://${loopbackPrefix}.${this.#names.indexOf(name) + 1}:2379`;
  }

  /** `straceArgs` are the strace arguments that inject disk errors. */
  start(name: string, straceArgs: readonly string[] = []): MemberProcess {
    const peerUrl = (memberName: string): string =>
      this.clientUrl(memberName).replace(/2379$/, '2380');
    const flags = {
      name,
      'data-dir': this.dataDir(name),
      'listen-client-urls': this.clientUrl(name),
      'advertise-client-urls': this.clientUrl(name),
      'listen-peer-urls': peerUrl(name),
      'initial-advertise-peer-urls': peerUrl(name),
      'initial-cluster': this.#names
        .map((memberName) => `${memberName}=${peerUrl(memberName)}`)
        .join(','),
    };
    const flagArgs = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
    const command = [process.execPath, program, ...flagArgs, ...slowElectionArgs];
    // With -D, strace detaches itself, so the spawned process is the member and has its pid and
    // exit code.
    const tracer = [
      'strace',
      '-D',
      '-f',
      '-qq',
      '-o',
      join(this.dir, `${name}.trace`),
      ...straceArgs,
    ];
    const [file = '', ...args] = straceArgs.length === 0 ? command : [...tracer, ...command];
    const member = new MemberProcess(spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] }));
    this.#running.set(member, name);
    void member.exit.then(() => this.#running.delete(member));
    return member;
  }

  isRunning(name: string): boolean {
    return [...this.#running.values()].includes(name);
  }

  async stop(name: string): Promise<void> {
    for (const [member, memberName] of this.#running) if (memberName === name) await member.stop();
  }

  /** Waits until a linearizable read succeeds on the member. */
  async waitUntilServing(name: string): Promise<void> {
    await poll(async () => ((await this.get(name, '')) === undefined ? undefined : true), {
      clock: systemClock,
      what: `${name} serves`,
      timeoutMs: 40_000,
    });
  }

  /** Writes a key, and returns true if the write was acknowledged. */
  async put(name: string, key: string, value: string): Promise<boolean> {
    const response = await this.#request(name, key, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
      body: `value=${value}`,
    });
    return response?.ok === true;
  }

  /** Returns the response, or undefined if the request failed. */
  async #request(name: string, key: string, init: RequestInit = {}): Promise<Response | undefined> {
    const url = `${this.clientUrl(name)}/v2/keys/${key}${init.method === 'PUT' ? '' : '?quorum=true'}`;
    return fetch(url, { ...init, signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
  }

  /** Returns the body of a linearizable read, or undefined if it failed. */
  async get(name: string, key: string): Promise<string | undefined> {
    const response = await this.#request(name, key);
    return response?.ok === true ? response.text() : undefined;
  }

  /** Writes a key, and returns the status and body of the response as text. */
  async putText(name: string, key: string): Promise<string> {
    const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
    const response = await this.#request(name, key, { method: 'PUT', headers, body: 'value=x' });
    return response === undefined ? 'no response' : `${response.status} ${await response.text()}`;
  }
}

export class MemberProcess {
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

  async stop(): Promise<void> {
    this.child.kill('SIGTERM');
    await this.exit;
  }
}
