// Runs Corral's programs in the forms that users get, on every available Node version. The forms
// are the installed commands and the single-file bundles that the images contain.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { checkNodeVersion } from '@corral/kit/needed-node';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';

const installation = join(import.meta.dirname, '../../../..');
const waitMs = 60_000;
const patient = ['--timeout', '60s', '--total-timeout', '60s'];

type OneFile = 'etcd2' | 'etcdctl' | 'discovery-service' | 'coreos-cloudinit';
export type Program = OneFile | 'corral';
export type Ran = { readonly code: number; readonly stdout: string; readonly stderr: string };

export class Shipped {
  readonly #node: string;
  /** The directory of the single-file bundles, or undefined to run the installed commands. */
  readonly #folder: string | undefined;

  constructor(node: string, folder?: string) {
    this.#node = node;
    this.#folder = folder;
  }

  start(program: Program, words: readonly string[], environment: Environment = {}): Running {
    const [file = '', ...rest] =
      this.#folder === undefined
        ? [join(installation, 'node_modules/.bin', program)]
        : [this.#node, join(this.#folder, `${program}.mjs`)];
    const kept = Object.entries(process.env).filter(([name]) => !/^(ETCD|CORRAL_)/.test(name));
    // The commands start with `#!/usr/bin/env node`, so PATH selects the Node version.
    const PATH = `${dirname(this.#node)}:${process.env['PATH'] ?? ''}`;
    const env = { ...Object.fromEntries(kept), PATH, ...environment };
    return new Running(
      spawn(file, [...rest, ...words], { env, stdio: ['ignore', 'pipe', 'pipe'] }),
    );
  }

  /** Runs a program and waits for it to exit. */
  async run(program: Program, words: readonly string[], environment?: Environment): Promise<Ran> {
    await using running = this.start(program, words, environment);
    const code = await running.ended();
    return { code, stdout: running.stdout, stderr: running.stderr };
  }

  /** Runs etcdctl and returns its trimmed stdout. Throws with its stderr if it fails. */
  async etcdctl(words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run('etcdctl', [...patient, ...words]);
    if (code !== 0) throw new Error(`etcdctl ${words.join(' ')} exited with ${code}: ${stderr}`);
    return stdout.trim();
  }
}

type Environment = Readonly<Record<string, string>>;

export class Running {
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
  async says(text: string): Promise<void> {
    const look = (): true | undefined => {
      const { exitCode, signalCode } = this.#child;
      if (this.stderr.includes(text)) return true;
      if (exitCode === null && signalCode === null) return undefined;
      throw new Error(`exited with ${exitCode ?? signalCode ?? ''}: ${this.stderr}`);
    };
    await poll(look, { what: `"${text}"`, timeoutMs: waitMs, clock: systemClock });
  }

  /** Returns the exit code, or -1 if a signal terminated the program. */
  async ended(): Promise<number> {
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
 * Returns the distributions of `programs`, each with a label for test titles. Call it at the top
 * level of a test file, because it registers hooks. It omits the installed commands on the current
 * Node, which the packages' own tests cover.
 */
export function allShipped(
  ...programs: readonly OneFile[]
): readonly (readonly [string, Shipped])[] {
  const bundles = mkdtempSync(join(tmpdir(), 'corral-shipped-'));
  beforeAll(() => {
    const tool = join(installation, 'tools/bundle.js');
    execFileSync(process.execPath, [tool, '--out', bundles, ...programs]);
  });
  afterAll(() => rmSync(bundles, { recursive: true, force: true }));
  // Images contain the Node version that built them, so the bundles are tested only on the current
  // Node.
  const inImages = new Shipped(process.execPath, bundles);
  return [...allInstalled().slice(1), [`single-file bundles, Node ${process.version}`, inImages]];
}

/** Returns the installed commands once for each supported Node that is available. */
export function allInstalled(): readonly (readonly [string, Shipped])[] {
  return nodes().map(([version, node]) => [
    `installed commands, Node ${version}`,
    new Shipped(node),
  ]);
}

/** Returns the version and path of the current Node, and of each supported Node in CORRAL_TEST_NODES. */
function nodes(): readonly (readonly [string, string])[] {
  const named = namedNodes().filter(
    ([version]) => checkNodeVersion(version.slice(1)) === undefined,
  );
  if (named.length === 0) {
    reportNotTested(
      `the programs are tested with Node ${process.version} only: CORRAL_TEST_NODES lists no other version`,
    );
  }
  return [[process.version, process.execPath], ...named];
}

/** Returns the version and path of each Node binary in CORRAL_TEST_NODES, a colon-separated list of paths. */
export function namedNodes(): readonly (readonly [string, string])[] {
  const paths = (process.env['CORRAL_TEST_NODES'] ?? '').split(':').filter((path) => path !== '');
  return paths.map((node) => {
    const { stdout } = spawnSync(node, ['--version'], { encoding: 'utf8' });
    return [stdout.trim(), node];
  });
}

/** Creates a temporary directory that is removed on disposal. */
export async function temporaryFolder(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'corral-shipped-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}
