// Tests projects as kubebuilder generates them: the tests call `Reconcile` directly, and `make test` downloads the
// Kubernetes binaries into bin/k8s.
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { findNewerGo } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';
import {
  createTempDir,
  listProcessesInDir,
  repoRoot,
  runCorral,
} from '../../../support/kubernetes/run-corral.js';

const corpus = join(repoRoot, 'e2e/corpus/kubernetes');
const binaries = findKubernetesOrReport({ hasControllers: false });
const goEnv = binaries && findNewerGo('A direct call of Reconcile');
const timeout = 330_000;

type Report = Record<'findings' | 'toReview' | 'survived', readonly { readonly id: string }[]>;

describe.runIf(goEnv !== undefined)('a test that calls Reconcile directly', { timeout }, () => {
  async function search(): Promise<{ code: unknown; report: Report; stderr: string }> {
    const dir = createTempDir();
    cpSync(join(corpus, 'direct-calls'), dir, { recursive: true });
    cpSync(join(corpus, 'ginkgo/operator.go'), join(dir, 'operator.go'));
    writeFileSync(join(dir, 'go.mod'), 'module example.com/tickets\n\ngo 1.21\n');
    for (const [name, value] of Object.entries(goEnv ?? {})) vi.stubEnv(name, value);
    const args = ['try', '--kubernetes', '--jobs', '1', '-o', 'json', '--', 'go', 'test', './...'];
    const { code, stdout, stderr } = await runCorral(dir, args);
    return { code, report: JSON.parse(stdout) as Report, stderr };
  }

  it('exposes the duplicate that a retry creates', async () => {
    const { code, report, stderr } = await search();

    expect(report, stderr).toMatchObject({ findings: [{ evidence: 'duplicate' }], ofTest: [] });
    expect(code).toBe(9);
  });

  it('survives all faults once the reconciler is fixed', async () => {
    vi.stubEnv('IS_FIXED', '1');

    const { code, report, stderr } = await search();

    expect(code, stderr).toBe(0);
    expect(report.toReview).toEqual([]);
    expect(report.survived.map(({ id }) => id)).toContain(
      'create configmap in default#1=answer-lost',
    );
  });
});

describe.runIf(binaries !== undefined)('envtest', { timeout }, () => {
  /** Leaves its servers running, as after a panic. */
  const envtest = [process.execPath, join(corpus, 'envtest.js'), 'leave'];

  /** Creates a project in which `sh test.sh` does what the Makefile would. */
  function createFreshClone(): string {
    const dir = createTempDir();
    const script = [
      `mkdir -p bin/k8s/1.34.0 && ln -s ${shellQuote(binaries?.apiServer ?? '')} bin/k8s/1.34.0/kube-apiserver`,
      `KUBEBUILDER_ASSETS="$PWD/bin/k8s/1.34.0" ${envtest.map(shellQuote).join(' ')}`,
    ];
    writeFileSync(join(dir, 'test.sh'), script.join('\n'));
    writeFileSync(join(dir, 'Makefile'), 'test: setup-envtest\n');
    vi.stubEnv('KUBEBUILDER_ASSETS', undefined);
    vi.stubEnv('TEST_ASSET_KUBE_APISERVER', undefined);
    return dir;
  }

  it('runs behind the proxy with binaries that the command downloads, and leaves no process behind', async () => {
    const dir = createFreshClone();
    const args = ['run', '--kubernetes', '--central', '1', '--', 'sh', 'test.sh'];

    const { code, stdout, stderr } = await runCorral(dir, args);

    expect(stdout, stderr).toContain('"created":[503,201,');
    expect(code, stderr).toBe(0);
    await expect.poll(() => listProcessesInDir(dir)).toEqual([]);
  });

  it('stops the search with a remedy if the command does not download them', async () => {
    const args = ['try', '--kubernetes', '--', 'sh', '-c', '"$TEST_ASSET_KUBE_APISERVER" --help'];

    const { code, stderr } = await runCorral(createFreshClone(), args);

    expect(stderr).toMatch(/kube-apiserver was not found.*make test/s);
    expect(code).toBe(127);
  });

  it('allows a run that contacts no API server if --fault is not set', async () => {
    const args = ['run', '--kubernetes', '--central', '1', '--', 'true'];

    const { code, stderr } = await runCorral(createFreshClone(), args);

    expect(code, stderr).toBe(0);
    expect(stderr).not.toContain('no request reached');
  });
});
