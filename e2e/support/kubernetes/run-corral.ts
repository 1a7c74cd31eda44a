// Runs `corral` as a child process in a temporary directory that is removed when the test finishes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

export const repoRoot = join(import.meta.dirname, '../../..');

export function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

export async function runCorral(
  dir: string,
  args: readonly string[],
  /** A command that starts `corral`, such as `unshare`. */
  prefix: readonly string[] = [],
): Promise<{ readonly code: unknown; readonly stdout: string; readonly stderr: string }> {
  const env = { ...process.env, CORRAL_HOME: join(dir, 'home') };
  const [program = '', ...rest] = [...prefix, join(repoRoot, 'packages/cli/bin/corral'), ...args];
  const child = spawn(program, rest, { cwd: dir, env });
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return { code: child.exitCode, stdout, stderr };
}

export function listProcessesInDir(dir: string): readonly string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const isInDir = readlinkSync(`/proc/${pid}/cwd`).startsWith(dir);
      return isInDir ? [readFileSync(`/proc/${pid}/cmdline`, 'utf8')] : [];
    } catch {
      return [];
    }
  });
}
