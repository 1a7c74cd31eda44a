// Pastes a `corral try` finding into the tests of examples/jobs, and checks that they fail with the
// buggy service and pass with the fixed one. Covers the Go helper, the Python helper and the test
// library.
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
import { sharedTest } from '@corral/cluster/vitest';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it, vi } from 'vitest';

const root = join(import.meta.dirname, '../../..');
const scratch = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** The request pattern that the finding suggests for use in tests. */
const found = 'Txn: *jobs/0';
/** The GOPATH in which Debian installs etcd's source, including its Go client. */
const goSources = '/usr/share/gocode';

/** Copies examples/jobs for one language into a new directory, and applies its fix if `isFixed` is set. */
function copyOf(language: string, isMended: boolean): string {
  const folder = join(scratch, `${language}${isMended ? '-fixed' : ''}`);
  cpSync(join(root, 'examples/jobs', language), folder, { recursive: true });
  if (isMended) execFileSync('patch', ['-p0', '-i', 'mended.diff'], { cwd: folder });
  return folder;
}

type Language = {
  readonly helper: string;
  readonly test: string;
  readonly paste: (request: string, test: string) => string;
  readonly command: readonly string[];
  readonly needs: string;
  readonly isHere: boolean;
};

const languages: Readonly<Record<string, Language>> = {
  go: {
    helper: 'corral_test.go',
    test: 'jobs_test.go',
    paste: (request, test) =>
      test.replace('letters, err :=', `corralFailNext(t, "${request}", "answer-lost")\n$&`),
    command: ['go', 'test', '.'],
    needs: 'golang-go golang-etcd-server-dev',
    isHere: existsSync(`${goSources}/src/go.etcd.io/etcd/clientv3`),
  },
  python: {
    helper: 'corral.py',
    test: 'test_jobs.py',
    paste: (request, test) =>
      `import corral\n${test}`.replace(
        'self.assertEqual',
        `with corral.fail_next("${request}", "answer-lost"): $&`,
      ),
    command: ['/usr/bin/python3', '-m', 'unittest', 'test_jobs'],
    needs: 'python3-etcd3',
    isHere: existsSync('/usr/lib/python3/dist-packages/etcd3'),
  },
};

/** Adds the fault to the example's test, runs the test under `corral run`, and returns the exit code and output. */
function testWith(name: string, isMended: boolean): Promise<{ code: unknown; output: string }> {
  const { helper, test, paste, command } = languages[name] as Language;
  const folder = copyOf(name, isMended);
  // Replace the helper's placeholder package name. Also use the Go client's older import path,
  // which is the one that Debian ships.
  const edited = (text: string): string =>
    text.replace('package yours', 'package jobs').replace('etcd/client/v3', 'etcd/clientv3');
  cpSync(join(root, 'examples/testing', helper), join(folder, helper));
  for (const file of [helper, test.replace('_test', '').replace('test_', '')])
    writeFileSync(join(folder, file), edited(readFileSync(join(folder, file), 'utf8')));
  const pasted = paste(found, readFileSync(join(folder, test), 'utf8'));
  writeFileSync(join(folder, test), pasted);
  const env = {
    ...process.env,
    CORRAL_HOME: join(scratch, 'home'),
    CORRAL_RUNTIME: 'process',
    GO111MODULE: 'off',
    GOPATH: goSources,
    // Share the build cache with other tests, because the etcd client is slow to compile.
    GOCACHE: join(root, '.cache/go'),
  };
  return new Promise((resolve) => {
    const words = ['run', '--', ...command];
    const options = { cwd: folder, env };
    execFile(join(root, 'packages/cli/bin/corral'), words, options, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    );
  });
}

describe.each(Object.keys(languages))('a finding pasted into a %s test', (name) => {
  const { isHere, needs } = languages[name] as Language;
  if (!isHere) reportNotTested(`findings in ${name} are not tested here: apt-get install ${needs}`);

  it.runIf(isHere)('fails with the buggy service, which loses a letter', async () => {
    const { code, output } = await testWith(name, false);

    expect(code).toBe(1);
    expect(output).toMatch(/\[["']to Bob["'],? ["']to Cid["']\]/);
  });

  it.runIf(isHere)('passes with the fixed service', async () => {
    const { code, output } = await testWith(name, true);

    expect(code, output).toBe(0);
  });
});

describe('a finding pasted into a test that uses the test library', () => {
  sharedTest.for([
    ['makes the buggy service lose a letter', false, ['to Bob', 'to Cid']],
    ['does not make the fixed service lose a letter', true, ['to Ann', 'to Bob', 'to Cid']],
  ] as const)('%s', async ([, isMended, letters], { cluster }) => {
    const folder = copyOf('node', isMended);
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    const { work } = (await import(join(folder, 'jobs.js'))) as { work: () => Promise<string[]> };
    await using etcd = await cluster.etcd3();
    for (const [i, name] of ['Ann', 'Bob', 'Cid'].entries()) await etcd.put(`jobs/${i}`, name);
    vi.stubEnv('ETCD_ENDPOINTS', (await cluster.witnessed()).join(','));

    const failure = await cluster.failNext(found, 'answer-lost');

    expect(await work()).toEqual(letters);
    expect(await failure.hit()).toMatchObject({ answer: 'condition held' });
  });
});
