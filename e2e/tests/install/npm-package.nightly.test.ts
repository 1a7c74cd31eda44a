// Tests the npm package as a user would install it. The package is packed, then installed into a
// new project that has only vitest, TypeScript and type definitions.
import { execFile } from 'node:child_process';
import { mkdir, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { hasDocker } from '@corral/cluster/testing';
import { browserOptions, hasBrowserFor, reportNotTested } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { generateServiceVariants } from './support/service-variants.js';
import { runOnOldNodeVersions } from './support/old-node-versions.js';
import { createTempDir } from './support/distributions.js';
import { failingTitles, vitestProjectFiles } from './support/vitest-project.js';

const repoRoot = join(import.meta.dirname, '../../..');
const run = promisify(execFile);
const hasContainers = await hasDocker();
const vitestDirs = [join(repoRoot, 'node_modules/vitest')];
const olderVitestDir = process.env['CORRAL_TEST_VITEST'];
if (olderVitestDir !== undefined) vitestDirs.push(olderVitestDir);
else reportNotTested('the package is not tested with vitest 4: set CORRAL_TEST_VITEST');

type TestResult = {
  readonly ancestorTitles: readonly string[];
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
};

const packDir = await createTempDir();
// npm's lifecycle scripts are skipped, because they would rebuild files that other tests are using.
beforeAll(async () => {
  await run('npm', ['pack', '--ignore-scripts', '--pack-destination', packDir.path], {
    cwd: repoRoot,
  });
});
afterAll(() => packDir[Symbol.asyncDispose]());

it('the npm package works in a project that installs it', async () => {
  await using tempDir = await createTempDir();
  const { npm: npmInstall, project } = await installPackage(tempDir.path);
  const execOptions = createExecOptions(tempDir.path, project);
  const node = (...args: string[]) => run(process.execPath, args, execOptions);
  const corral = (...args: string[]) => run('node_modules/.bin/corral', args, execOptions);
  const packageDir = join(project, 'node_modules/corral');
  const readPackageFile = (name: string) => readFile(join(packageDir, name), 'utf8');
  const libraryDocs = await readPackageFile('docs/reference/test-library.md');
  const service = await readPackageFile('examples/service/notes.js');
  const serviceTest = await readPackageFile('examples/service/notes.test.ts');
  const { services, workloadTest } = generateServiceVariants(libraryDocs, service, serviceTest);
  const files = {
    ...services,
    'load.test.ts': workloadTest,
    'uses.ts': consumerSource,
    'tsconfig.json': JSON.stringify(strictTsconfig),
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(project, name), text);
  const cloudConfig = 'examples/article/central.yaml';
  const missingExamplesError = await corral('cloud-config', 'plan', cloudConfig).catch(
    (error: unknown) => error,
  );
  await run('cp', ['-r', 'node_modules/corral/examples', '.'], execOptions);
  await corral('cloud-config', 'plan', cloudConfig);
  await rm(join(project, cloudConfig));
  const missingFileError = await corral('cloud-config', 'plan', cloudConfig).catch(
    (error: unknown) => error,
  );

  const commands = await readdir(join(project, 'node_modules/corral/dist/bin'));
  const oldNodeResults = await Promise.all(
    commands
      .filter((name) => !name.endsWith('.js'))
      .map((name) => runOnOldNodeVersions(join(project, 'node_modules/.bin', name), ['--version'])),
  );
  const typeCheck = await node('node_modules/typescript/bin/tsc').catch((error: unknown) => error);
  // Use four workers, because these tests spend most of their time waiting.
  const args = ['run', '--exclude', 'examples/**', '--maxWorkers', '4'];
  const report = join(project, 'report.json');
  const reportArgs = ['--reporter', 'json', '--outputFile', report];
  // The report shows any failure.
  const vitestRun = node('node_modules/vitest/vitest.mjs', ...args, ...reportArgs).catch(
    () => undefined,
  );
  await corral('up', 'mine', '--runtime', 'process', '--central', '1', '--workers', '0');
  const { stdout: keys } = await corral('exec', 'n1', '-n', 'mine', '--', 'etcdctl', 'ls', '/');
  const { stdout: downOutput } = await corral('down', 'mine');
  // To restore a snapshot, etcdctl runs the etcd2 program, so this checks that etcdctl can find it.
  const restoreError = await run('node_modules/.bin/etcdctl', ['snapshot', 'restore', 'none.db'], {
    ...execOptions,
    env: { ...execOptions.env, ETCDCTL_API: '3' },
  }).catch((error: unknown) => error);
  if (hasContainers) {
    // This checks that the package contains all files needed to build the node image.
    await corral('image', 'build', 'node', '--no-latest');
    await corral('up', 'boxes', '--runtime', 'docker', '--central', '1', '--workers', '0');
    await corral('down', 'boxes');
  }
  await vitestRun;
  const testOutcomes = parseTestOutcomes(await readFile(report, 'utf8'));

  expect(npmInstall.stderr, 'npm warnings').toBe('');
  expect((await corral('version')).stdout).toMatch(/commit [0-9a-f]{12}(-dirty)?\)/);
  expect(typeCheck).toMatchObject({ stdout: '' });
  expect(missingExamplesError).toMatchObject({
    stderr: expect.stringContaining(`fix     cp -r ${packageDir}/examples .\n`) as string,
  });
  // If only one example is missing, the suggested fix uses `cp -n` so that it does not overwrite
  // the user's edits to the others.
  expect(missingFileError).toMatchObject({
    stderr: expect.stringContaining(`fix     cp -rn ${packageDir}/examples .\n`) as string,
  });
  expect(oldNodeResults.length).toBeGreaterThan(10);
  for (const { stderr, expectedStderr } of oldNodeResults.flat())
    expect(stderr).toBe(expectedStderr);
  expect(testOutcomes).toEqual({
    'load.test.ts': 'passed',
    'correct.test.ts': 'passed',
    'correct-during-outage.test.ts': 'passed',
    'exits-on-error.test.ts': expect.stringContaining('to be true') as string,
    'exits-on-follower-error.test.ts': expect.stringContaining('to be true') as string,
    'uses-one-endpoint.test.ts': expect.stringContaining('to be true') as string,
    'reports-lost-notes-as-saved.test.ts': expect.stringContaining(
      'to deeply equal ArrayContaining',
    ) as string,
  });
  expect(keys).toContain('/corral');
  expect(downOutput).toContain('nothing left behind');
  expect(restoreError).toMatchObject({
    stderr: 'Error: open none.db: no such file or directory\n',
  });
}, 400_000);

it.skipIf(!hasBrowserFor('the dashboard of the npm package'))(
  'the dashboard saves a test that passes in the project',
  async () => {
    await using tempDir = await createTempDir();
    const { project } = await installPackage(tempDir.path);
    const execOptions = createExecOptions(tempDir.path, project);
    const corral = (...args: string[]) => run('node_modules/.bin/corral', args, execOptions);
    await corral('up', '--runtime', 'process', '--workers', '0');
    try {
      await using browser = await chromium.launch(browserOptions);
      const page = await browser.newPage();
      await page.goto(`${(await corral('open')).stdout.trim()}#cloud-config`);
      const validator = page.frameLocator('iframe');
      await validator.getByRole('textbox').fill('#cloud-config\nunitz: []');
      await validator.getByRole('button', { name: 'unrecognized key "unitz"' }).waitFor();

      await page.getByRole('link', { name: 'Overview' }).click();
      await page.getByRole('button', { name: 'Kill the leader' }).click();
      await page.getByRole('button', { name: 'Save as a test' }).click();
      const text = (await page.locator('.test-file pre').textContent())!;
      await writeFile(join(project, 'by-hand.test.ts'), text);
    } finally {
      await corral('down');
    }

    const { stdout } = await run('node_modules/.bin/vitest', ['run'], execOptions);
    expect(stdout).toContain('1 passed');
  },
);

it.each(vitestDirs)(
  'the types, fixtures and reproduce commands work with %s',
  async (vitestDir) => {
    await using tempDir = await createTempDir();
    const { project } = await installPackage(tempDir.path, vitestDir);
    const files = { ...vitestProjectFiles, 'tsconfig.json': JSON.stringify(strictTsconfig) };
    for (const [name, text] of Object.entries(files)) await writeFile(join(project, name), text);
    const shell = (command: string): Promise<string> =>
      run('sh', ['-c', command], createExecOptions(tempDir.path, project)).then(
        ({ stdout }) => stdout,
        (error: unknown) => (error as { readonly stdout: string }).stdout,
      );
    const runTests = async (command: string, id: number): Promise<readonly TestResult[]> => {
      await shell(`${command} --reporter json --outputFile report-${id}.json`);
      const report = await readFile(join(project, `report-${id}.json`), 'utf8');
      return parseReport(report).flatMap((file) => file.assertionResults);
    };
    const getTitles = ({ ancestorTitles, title }: TestResult) => [...ancestorTitles, title];

    const [typeErrors, results] = await Promise.all([
      shell('node node_modules/typescript/bin/tsc'),
      runTests('npx vitest run --maxWorkers 3', 0),
    ]);
    const commands = results.flatMap(
      ({ failureMessages }) => /^ {2}reproduce {2}(.*)$/m.exec(failureMessages[0] ?? '')?.[1] ?? [],
    );
    const reruns = await Promise.all(commands.map((command, i) => runTests(command, i + 1)));

    expect(typeErrors).toBe('');
    expect(results.filter(({ title }) => title === 'uses a cluster')).toMatchObject([
      { status: 'passed', failureMessages: [] },
      { status: 'passed', failureMessages: [] },
    ]);
    expect(
      reruns.map((rerun) => rerun.filter(({ status }) => status !== 'skipped').map(getTitles)),
    ).toEqual(failingTitles.map((titles) => [titles]));
  },
);

function createExecOptions(dir: string, project: string) {
  return {
    cwd: project,
    env: {
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      HOME: dir,
      CORRAL_HOME: join(dir, 'home'),
      TMPDIR: dir,
      NO_COLOR: '1',
      npm_config_offline: 'true',
    },
  };
}

/** Installs the packed package into a new project. */
async function installPackage(dir: string, vitestDir = join(repoRoot, 'node_modules/vitest')) {
  const [file = ''] = await readdir(packDir.path);
  const project = join(dir, 'project');
  await mkdir(project);
  await writeFile(join(project, 'package.json'), '{"type":"module"}');
  const args = ['install', '--offline', '--no-audit', '--no-fund', join(packDir.path, file)];
  const npmInstall = await run('npm', args, { cwd: project });
  for (const name of ['typescript', '@types/node', '@types/pg']) {
    const linkPath = join(project, 'node_modules', name);
    await mkdir(dirname(linkPath), { recursive: true });
    await symlink(join(repoRoot, 'node_modules', name), linkPath);
  }
  await symlink(join(vitestDir, '../@types/chai'), join(project, 'node_modules/@types/chai'));
  await symlink(vitestDir, join(project, 'node_modules/vitest'));
  await symlink('../vitest/vitest.mjs', join(project, 'node_modules/.bin/vitest'));
  return { npm: npmInstall, project };
}

function parseReport(json: string) {
  const { testResults } = JSON.parse(json) as {
    readonly testResults: readonly {
      readonly name: string;
      readonly assertionResults: readonly TestResult[];
    }[];
  };
  return testResults;
}

function parseTestOutcomes(json: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    parseReport(json).map(({ name, assertionResults }) => [
      basename(name),
      assertionResults
        .map(({ status, failureMessages }) => failureMessages[0] ?? status)
        .join('\n'),
    ]),
  );
}

const consumerSource = `import { Cluster, ClusterError } from 'corral';
import type { ClusterStatus } from 'corral';
import { evaluateHistory, runCheck } from 'corral/check';

export async function leaderOf(cluster: Cluster): Promise<string | undefined> {
  const status: ClusterStatus = await cluster.status();
  return status.nodes.find((node) => node.raft?.role === 'leader')?.name;
}
export const all = [Cluster.up, ClusterError, evaluateHistory, runCheck];
`;

const strictTsconfig = {
  compilerOptions: {
    strict: true,
    noEmit: true,
    skipLibCheck: false,
    types: ['node'],
    target: 'es2023',
    module: 'nodenext',
    lib: ['es2023', 'esnext.disposable', 'dom'],
  },
};
