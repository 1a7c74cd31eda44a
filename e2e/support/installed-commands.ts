// Runs the commands that `npm ci` installed, in a temporary CORRAL_HOME.
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { defaultRuntime } from '@corral/cluster';
import { expect } from 'vitest';

const repoRoot = join(import.meta.dirname, '../..');
const binDir = join(repoRoot, 'node_modules/.bin');
type RunResult = { readonly code: number; readonly stdout: string; readonly stderr: string };

export function createHome(onTestFinished: (cleanup: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-smoke-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

export function run(home: string, program: string, ...args: readonly string[]): Promise<RunResult> {
  const env = {
    ...process.env,
    CORRAL_HOME: home,
    CORRAL_RUNTIME: defaultRuntime(),
    PATH: `${binDir}${delimiter}${process.env['PATH'] ?? ''}`,
  };
  return new Promise((resolve) => {
    execFile(program, args, { cwd: home, env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

export async function tryJobsExample(
  home: string,
  shouldApplyFix: boolean,
  ...flags: readonly string[]
): Promise<RunResult> {
  cpSync(join(repoRoot, 'examples/jobs/node'), home, { recursive: true });
  writeFileSync(join(home, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(repoRoot, 'node_modules'), join(home, 'node_modules'));
  if (shouldApplyFix) {
    const original = readFileSync(join(home, 'jobs.js'));
    await run(home, 'git', 'apply', '-p0', 'fix.diff');
    expect(readFileSync(join(home, 'jobs.js'))).not.toEqual(original);
  }
  return run(home, 'corral', 'try', '-o', 'json', ...flags, '--', 'node', '--test', 'jobs.test.js');
}
