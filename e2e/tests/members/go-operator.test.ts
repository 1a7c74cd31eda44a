// Tests examples/operator/go, which uses controller-runtime and envtest. Downloading its modules
// requires a Go module proxy.
import { execFile, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findNewerGo, reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { corralIn, newFolder, root } from '../../support/kubernetes/command.js';
import { programsHere } from '../../support/kubernetes/programs-here.js';

const subject = 'examples/operator/go';
const go = findNewerGo(subject);
const env = { ...process.env, ...go };
/**
 * The timeout is long because the first build of controller-runtime takes minutes, and each run
 * starts an API server.
 */
const slowMs = 900_000;
const fault = 'create configmap in default#1=answer-lost';

function hasModules(): boolean {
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
  if (status !== 0) reportNotTested(`${subject} is not tested without a Go proxy: ${reason}`);
  return status === 0;
}

const canRun =
  go !== undefined && programsHere({ hasControllers: false }) !== undefined && hasModules();

describe.runIf(canRun)('the Go operator example', { timeout: slowMs }, () => {
  let copy = '';

  beforeAll(async () => {
    copy = mkdtempSync(join(tmpdir(), 'corral-go-operator-'));
    cpSync(join(root, subject), copy, { recursive: true });
    const run = (program: string, ...args: string[]): Promise<unknown> =>
      promisify(execFile)(program, args, { cwd: copy, env });
    await run('go', 'mod', 'tidy');
    await run('go', 'test', '-c', '-o', 'original.test');
    await run('git', 'apply', '-p0', 'mended.diff');
    await run('go', 'test', '-c', '-o', 'fixed.test');
  }, slowMs);

  afterAll(() => rmSync(copy, { recursive: true, force: true }));

  function tryBinary(name: string): ReturnType<typeof corralIn> {
    const directory = newFolder();
    cpSync(join(root, subject), directory, { recursive: true });
    cpSync(join(copy, name), join(directory, 'operator.test'));
    return corralIn(directory, ['try', '--kubernetes', '--only', fault, '--', './operator.test']);
  }

  it('creates a duplicate invoice when the response to the first create is lost', async () => {
    const { code, stdout, stderr } = await tryBinary('original.test');

    expect(stdout, stderr).toContain('2 invoices');
    expect(code).toBe(9);
  });

  it('survives the lost response once the fix is applied', async () => {
    const { code, stdout, stderr } = await tryBinary('fixed.test');

    expect(code, stdout + stderr).toBe(0);
  });
});
