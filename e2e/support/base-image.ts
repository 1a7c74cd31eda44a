// Provides a local substitute for node:26-trixie-slim, so that tests can build on a base image
// without a registry. It needs a Debian mirror once, and is then kept as corral-test/base.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';

const script = join(import.meta.dirname, 'base-image.sh');

/** Undefined if this host can provide the base image. */
export const baseImageSkipReason = findSkipReason();
if (baseImageSkipReason !== undefined)
  reportNotTested(`builds on a base image are not tested here: ${baseImageSkipReason}`);

/** Registers hooks that make node:26-trixie-slim available during a suite. */
export function useBaseImage(): void {
  let lease: AsyncDisposable | undefined;
  beforeAll(async () => {
    lease = await provideBaseImage();
  }, 600_000);
  afterAll(() => lease?.[Symbol.asyncDispose]());
}

/**
 * Tags the substitute as `name`, unless an image has that name. The tag is removed when the last
 * process that uses it has disposed the result or died.
 */
export async function provideBaseImage(name = 'node:26-trixie-slim'): Promise<AsyncDisposable> {
  const holder = spawn(script, ['lease', await buildBaseImage(), name], {
    stdio: ['pipe', 'pipe', 'inherit'],
    // Ctrl-C must not reach the process that cleans up.
    detached: true,
  });
  const exited = once(holder, 'exit');
  await Promise.race([once(holder.stdout, 'data'), exited]);
  if (holder.exitCode !== null) throw new Error(`cannot tag the local base image as ${name}`);
  return {
    async [Symbol.asyncDispose]() {
      holder.stdin.end();
      await exited;
    },
  };
}

/** Returns the substitute's own name. It has this Node. */
export async function buildBaseImage(suite: 'bookworm' | 'trixie' = 'trixie'): Promise<string> {
  const { version, execPath: node } = process;
  const npmDir = join(realpathSync(findTool('npm', process.env) ?? 'npm'), '../..');
  const hash = createHash('sha256').update(readFileSync(script)).digest('hex').slice(0, 12);
  const reference = `corral-test/base:${version}-${suite}-${hash}`;
  await promisify(execFile)(script, ['build', reference, node, npmDir, suite]);
  return reference;
}

function findSkipReason(): string | undefined {
  if (process.platform !== 'linux') return 'the local base image is built on Linux';
  if (spawnSync('docker', ['version']).status !== 0) return 'no Docker daemon responds';
  return findTool('mmdebstrap', process.env) === undefined ? 'install mmdebstrap' : undefined;
}
