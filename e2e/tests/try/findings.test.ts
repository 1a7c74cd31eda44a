// Adds the fault from a `corral try` finding to the tests of examples/jobs, as a user would. The
// tests must then fail with the buggy service and pass with the fixed one. Covers the Go helper,
// the Python helper and the test library.
import { execFile, execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultRuntime } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { sharedTest } from '@corral/cluster/vitest';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { findRuntimeSkipReason } from '../../support/runtimes.js';
import { testTimeoutMs } from './try-suite.js';

// In a fresh clone, the first test compiles etcd's Go client while other searches share the cores.
vi.setConfig({ testTimeout: testTimeoutMs });

const repoRoot = join(import.meta.dirname, '../../..');
const scratchDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
afterAll(() => rmSync(scratchDir, { recursive: true, force: true }));

/** The request pattern that `corral try` prints with the finding, for pasting into a test. */
const requestPattern = 'Txn: *jobs/0';
/** The GOPATH in which Debian installs etcd's source, including its Go client. */
const goPath = '/usr/share/gocode';

function copyExample(language: string, shouldApplyFix: boolean): string {
  const dir = join(scratchDir, `${language}${shouldApplyFix ? '-fixed' : ''}`);
  cpSync(join(repoRoot, 'examples/jobs', language), dir, { recursive: true });
  if (shouldApplyFix) execFileSync('patch', ['-p0', '-i', 'fix.diff'], { cwd: dir });
  return dir;
}

type Language = {
  readonly helperFile: string;
  readonly testFile: string;
  readonly insertFault: (request: string, testSource: string) => string;
  readonly command: readonly string[];
  readonly aptPackages: string;
  readonly isInstalled: boolean;
};

const languages: Readonly<Record<string, Language>> = {
  go: {
    helperFile: 'corral_test.go',
    testFile: 'jobs_test.go',
    insertFault: (request, testSource) =>
      testSource.replace('letters, err :=', `corralFailNext(t, "${request}", "answer-lost")\n$&`),
    command: ['go', 'test', '-vet=off', '.'],
    aptPackages: 'golang-go golang-etcd-server-dev',
    isInstalled: existsSync(`${goPath}/src/go.etcd.io/etcd/clientv3`),
  },
  python: {
    helperFile: 'corral.py',
    testFile: 'test_jobs.py',
    insertFault: (request, testSource) =>
      `import corral\n${testSource}`.replace(
        'self.assertEqual',
        `with corral.fail_next("${request}", "answer-lost"): $&`,
      ),
    command: ['/usr/bin/python3', '-m', 'unittest', 'test_jobs'],
    aptPackages: 'python3-etcd3',
    isInstalled: existsSync('/usr/lib/python3/dist-packages/etcd3'),
  },
};

/** Adds the fault to the example's test, and runs that test under `corral run`. */
function runExampleTests(
  name: string,
  isFixed: boolean,
): Promise<{ code: unknown; output: string }> {
  const { helperFile, testFile, insertFault, command } = languages[name] as Language;
  const dir = copyExample(name, isFixed);
  // Replaces the Go helper's placeholder package name, and switches to the old import path under
  // which Debian ships the etcd client.
  const adaptSource = (text: string): string =>
    text.replace('package yours', 'package jobs').replace('etcd/client/v3', 'etcd/clientv3');
  cpSync(join(repoRoot, 'examples/testing', helperFile), join(dir, helperFile));
  for (const file of [helperFile, testFile.replace('_test', '').replace('test_', '')])
    writeFileSync(join(dir, file), adaptSource(readFileSync(join(dir, file), 'utf8')));
  const testWithFault = insertFault(requestPattern, readFileSync(join(dir, testFile), 'utf8'));
  writeFileSync(join(dir, testFile), testWithFault);
  const env = {
    ...process.env,
    CORRAL_HOME: join(scratchDir, 'home'),
    CORRAL_RUNTIME: 'process',
    GO111MODULE: 'off',
    GOPATH: goPath,
    // Share the build cache with other tests, because the etcd client is slow to compile.
    GOCACHE: join(repoRoot, '.cache/go'),
  };
  return new Promise((resolve) => {
    const args = ['run', '--central', '1', '--', ...command];
    const options = { cwd: dir, env };
    execFile(join(repoRoot, 'packages/cli/bin/corral'), args, options, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    );
  });
}

describe.each(Object.keys(languages))('a `corral try` finding reproduced in a %s test', (name) => {
  const { isInstalled, aptPackages } = languages[name] as Language;
  if (!isInstalled)
    reportNotTested(`findings in ${name} are not tested here: apt-get install ${aptPackages}`);

  it.runIf(isInstalled)('fails with the buggy service, which drops a job', async () => {
    const { code, output } = await runExampleTests(name, false);

    expect(code).toBe(1);
    expect(output).toMatch(/\[["']to Bob["'],? ["']to Cid["']\]/);
  });

  it.runIf(isInstalled)('passes with the fixed service', async () => {
    const { code, output } = await runExampleTests(name, true);

    expect(code, output).toBe(0);
  });
});

const clusterSkipReason = await findRuntimeSkipReason(defaultRuntime());
if (clusterSkipReason !== undefined) reportNotTested(clusterSkipReason);

describe.skipIf(clusterSkipReason)(
  'a `corral try` finding reproduced with the test library',
  () => {
    useNodeImage(defaultRuntime());

    sharedTest.for([
      ['makes the buggy service drop a job', false, ['to Bob', 'to Cid']],
      ['does not make the fixed service drop a job', true, ['to Ann', 'to Bob', 'to Cid']],
    ] as const)('%s', async ([, isFixed, expectedLetters], { cluster }) => {
      const dir = copyExample('node', isFixed);
      writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
      symlinkSync(join(repoRoot, 'node_modules'), join(dir, 'node_modules'));
      const { work } = (await import(join(dir, 'jobs.js'))) as { work: () => Promise<string[]> };
      await using etcd = await cluster.etcd3();
      for (const [i, name] of ['Ann', 'Bob', 'Cid'].entries()) await etcd.put(`jobs/${i}`, name);
      vi.stubEnv('ETCD_ENDPOINTS', (await cluster.witnessed()).join(','));

      const fault = await cluster.failNext(requestPattern, 'answer-lost');

      expect(await work()).toEqual(expectedLetters);
      expect(await fault.hit()).toMatchObject({ answer: 'condition held' });
    });
  },
);
