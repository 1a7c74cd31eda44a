// Runs Corral's programs as they are distributed, on every available Node version. There are two
// distributions: the commands that npm installs, and the single-file bundles in the images.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { checkNodeVersion } from '@corral/kit/needed-node';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';
import { listConfiguredNodeBinaries } from '../../../support/node-binaries.js';

const repoRoot = join(import.meta.dirname, '../../../..');
const outputTimeoutMs = 60_000;
const longTimeoutFlags = ['--timeout', '60s', '--total-timeout', '60s'];

type BundledProgram = 'etcd2' | 'etcdctl' | 'discovery-service' | 'coreos-cloudinit';
export type Program = BundledProgram | 'corral';
export type RunResult = { readonly code: number; readonly stdout: string; readonly stderr: string };

export class Distribution {
  readonly #node: string;
  /** The directory of the single-file bundles, or undefined to run the installed commands. */
  readonly #bundleDir: string | undefined;

  constructor(node: string, bundleDir?: string) {
    this.#node = node;
    this.#bundleDir = bundleDir;
  }

  start(program: Program, args: readonly string[], environment: Environment = {}): RunningProgram {
    const [file = '', ...leadingArgs] =
      this.#bundleDir === undefined
        ? [join(repoRoot, 'node_modules/.bin', program)]
        : [this.#node, join(this.#bundleDir, `${program}.mjs`)];
    const inheritedEnv = Object.entries(process.env).filter(
      ([name]) => !/^(ETCD|CORRAL_)/.test(name),
    );
    // The commands run the first `node` on PATH, so PATH selects the Node version.
    const PATH = `${dirname(this.#node)}:${process.env['PATH'] ?? ''}`;
    const env = { ...Object.fromEntries(inheritedEnv), PATH, ...environment };
    return new RunningProgram(
      spawn(file, [...leadingArgs, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] }),
    );
  }

  async run(
    program: Program,
    args: readonly string[],
    environment?: Environment,
  ): Promise<RunResult> {
    await using running = this.start(program, args, environment);
    const code = await running.waitForExit();
    return { code, stdout: running.stdout, stderr: running.stderr };
  }

  /** Runs etcdctl and returns its trimmed stdout. Throws with its stderr if it fails. */
  async etcdctl(args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run('etcdctl', [...longTimeoutFlags, ...args]);
    if (code !== 0) throw new Error(`etcdctl ${args.join(' ')} exited with ${code}: ${stderr}`);
    return stdout.trim();
  }
}

type Environment = Readonly<Record<string, string>>;

export class RunningProgram {
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = once(child, 'close');
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
  }

  /** Waits until stderr contains `text`. Throws if the program exits first. */
  async waitForStderr(text: string): Promise<void> {
    const check = (): true | undefined => {
      const { exitCode, signalCode } = this.#child;
      if (this.stderr.includes(text)) return true;
      if (exitCode === null && signalCode === null) return undefined;
      throw new Error(`exited with ${exitCode ?? signalCode ?? ''}: ${this.stderr}`);
    };
    await poll(check, { what: `"${text}"`, timeoutMs: outputTimeoutMs, clock: systemClock });
  }

  /** Returns the exit code, or -1 if a signal terminated the program. */
  async waitForExit(): Promise<number> {
    await this.#closed;
    return this.#child.exitCode ?? -1;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#child.kill(signal);
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGKILL');
  }
}

/**
 * Returns a [label, distribution] pair for each way in which `programs` are distributed. The
 * installed commands on the current Node are left out, because each package's own tests cover them.
 * Call this at the top level of a test file, because it registers hooks.
 */
export function useDistributions(
  ...programs: readonly BundledProgram[]
): readonly (readonly [string, Distribution])[] {
  const bundleDir = mkdtempSync(join(tmpdir(), 'corral-shipped-'));
  beforeAll(() => {
    const programsDir = join(repoRoot, 'dist/programs');
    const names = programs.flatMap((name) => [name, `${name}.mjs`]);
    for (const name of readdirSync(programsDir).filter((entry) => names.includes(entry)))
      cpSync(join(programsDir, name), join(bundleDir, name), { recursive: true });
  });
  afterAll(() => rmSync(bundleDir, { recursive: true, force: true }));
  // An image contains the Node version that built it, so test the bundles only on the current Node.
  const bundled = new Distribution(process.execPath, bundleDir);
  return [
    ...installedDistributions().slice(1),
    [`single-file bundles, Node ${process.version}`, bundled],
  ];
}

/** Returns a [label, distribution] pair for each available Node version that Corral supports. */
export function installedDistributions(): readonly (readonly [string, Distribution])[] {
  return listSupportedNodeBinaries().map(([version, node]) => [
    `installed commands, Node ${version}`,
    new Distribution(node),
  ]);
}

/** Returns the version and path of the current Node, and of each supported Node in CORRAL_TEST_NODES. */
function listSupportedNodeBinaries(): readonly (readonly [string, string])[] {
  const extraNodes = listConfiguredNodeBinaries().filter(
    ([version]) => checkNodeVersion(version.slice(1)) === undefined,
  );
  if (extraNodes.length === 0) {
    reportNotTested(
      `the programs are tested with Node ${process.version} only: CORRAL_TEST_NODES lists no other version`,
    );
  }
  return [[process.version, process.execPath], ...extraNodes];
}

export async function createTempDir(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'corral-shipped-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}
