// Tests examples/operator/go, which uses controller-runtime and envtest. Downloading its modules
// requires a Go module proxy.
import { execFile, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findNewerGo, reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCorral, createTempDir, repoRoot } from '../../../support/kubernetes/run-corral.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

const examplePath = 'examples/operator/go';
const goEnv = findNewerGo(examplePath);
const env = { ...process.env, ...goEnv };
/** The first build of controller-runtime takes minutes, and each run starts an API server. */
const timeoutMs = 900_000;
const fault = 'create configmap in default#1=answer-lost';

function canDownloadModules(): boolean {
  // Never skip on GitHub Actions. A module proxy is available there, and a skipped test would go
  // unnoticed.
  if (process.env['GITHUB_ACTIONS']) return true;
  const { status, stderr } = spawnSync(
    'go',
    ['list', '-m', '-mod=readonly', 'sigs.k8s.io/controller-runtime@v0.22.5'],
    {
      cwd: tmpdir(),
      env,
      encoding: 'utf8',
      timeout: 20_000,
    },
  );
  const reason = stderr.trim().split('\n')[0] || 'no response';
  if (status !== 0) reportNotTested(`${examplePath} is not tested without a Go proxy: ${reason}`);
  return status === 0;
}

const canRun =
  goEnv !== undefined &&
  findKubernetesOrReport({ hasControllers: false }) !== undefined &&
  canDownloadModules();

describe.runIf(canRun)('the Go operator example', { timeout: timeoutMs }, () => {
  let buildDir = '';

  beforeAll(async () => {
    buildDir = mkdtempSync(join(tmpdir(), 'corral-go-operator-'));
    cpSync(join(repoRoot, examplePath), buildDir, { recursive: true });
    const run = (program: string, ...args: string[]): Promise<unknown> =>
      promisify(execFile)(program, args, { cwd: buildDir, env });
    await run('go', 'mod', 'tidy');
    await run('go', 'test', '-c', '-o', 'original.test');
    await run('git', 'apply', '-p0', 'fix.diff');
    await run('go', 'test', '-c', '-o', 'fixed.test');
  }, timeoutMs);

  afterAll(() => rmSync(buildDir, { recursive: true, force: true }));

  function tryBinary(name: string): ReturnType<typeof runCorral> {
    const dir = createTempDir();
    cpSync(join(repoRoot, examplePath), dir, { recursive: true });
    cpSync(join(buildDir, name), join(dir, 'operator.test'));
    return runCorral(dir, ['try', '--kubernetes', '--only', fault, '--', './operator.test']);
  }

  it('creates a duplicate invoice when the response to its first create request is lost', async () => {
    const { code, stdout, stderr } = await tryBinary('original.test');

    expect(stdout, stderr).toContain('2 invoices');
    expect(code).toBe(9);
  });

  it('survives a lost response to its create request once fix.diff is applied', async () => {
    const { code, stdout, stderr } = await tryBinary('fixed.test');

    expect(code, stdout + stderr).toBe(0);
  });
});
