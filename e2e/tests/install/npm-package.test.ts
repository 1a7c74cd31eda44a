// Tests the npm package as a user would install it. The package is packed, then installed into a
// new project that has only vitest, TypeScript and type definitions.
import { execFile } from 'node:child_process';
import { mkdir, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { chooseRuntime } from '@corral/cluster';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { generateServiceVariants } from './support/service-variants.js';
import { runOnOldNodeVersions } from './support/old-node-versions.js';
import { createTempDir } from './support/distributions.js';

const repoRoot = join(import.meta.dirname, '../../..');
const run = promisify(execFile);
const { runtime, why: reason } = await chooseRuntime(process.env);
if (runtime !== 'docker')
  reportNotTested(`containers of the package are not tested here: ${reason}`);

it('the npm package works in a project that installs it', async () => {
  await using tempDir = await createTempDir();
  const { npm: npmInstall, project } = await installPackage(tempDir.path);
  const execOptions = {
    cwd: project,
    env: {
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      HOME: tempDir.path,
      CORRAL_HOME: join(tempDir.path, 'home'),
      TMPDIR: tempDir.path,
      NO_COLOR: '1',
    },
  };
  const node = (...args: string[]) => run(process.execPath, args, execOptions);
  const corral = (...args: string[]) => run('node_modules/.bin/corral', args, execOptions);
  const packageDir = join(project, 'node_modules/corral');
  const readPackageFile = (name: string) => readFile(join(packageDir, name), 'utf8');
  const libraryDocs = await readPackageFile('docs/test-library.md');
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
  const vitestRun = node('node_modules/vitest/vitest.mjs', ...args, '--reporter', 'json').catch(
    (error: unknown) => error as { readonly stdout: string },
  );
  await corral('up', 'mine', '--runtime', 'process', '--central', '1', '--workers', '0');
  const { stdout: keys } = await corral('exec', 'n1', '-n', 'mine', '--', 'etcdctl', 'ls', '/');
  const { stdout: downOutput } = await corral('down', 'mine');
  // To restore a snapshot, etcdctl runs the etcd2 program, so this checks that etcdctl can find it.
  const restoreError = await run('node_modules/.bin/etcdctl', ['snapshot', 'restore', 'none.db'], {
    ...execOptions,
    env: { ...execOptions.env, ETCDCTL_API: '3' },
  }).catch((error: unknown) => error);
  if (runtime === 'docker') {
    // Booting on Docker checks that the package contains all files needed to build the node image.
    await corral('up', 'boxes', '--runtime', 'docker', '--central', '1', '--workers', '0');
    await corral('down', 'boxes');
  }
  const testOutcomes = parseTestOutcomes((await vitestRun).stdout);

  expect(npmInstall.stderr, 'npm warnings').toBe('');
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

/**
 * Packs the package and installs it into a new project. npm's lifecycle scripts are skipped,
 * because they would rebuild files that other tests are using.
 */
async function installPackage(dir: string) {
  await run('npm', ['pack', '--ignore-scripts', '--pack-destination', dir], { cwd: repoRoot });
  const file = (await readdir(dir)).find((name) => name.endsWith('.tgz')) ?? '';
  const project = join(dir, 'project');
  await mkdir(project);
  await writeFile(join(project, 'package.json'), '{"type":"module"}');
  const args = ['install', '--offline', '--no-audit', '--no-fund', `../${file}`];
  const npmInstall = await run('npm', args, { cwd: project });
  for (const name of ['vitest', 'typescript', '@types/node', '@types/chai']) {
    const linkPath = join(project, 'node_modules', name);
    await mkdir(dirname(linkPath), { recursive: true });
    await symlink(join(repoRoot, 'node_modules', name), linkPath);
  }
  return { npm: npmInstall, project };
}

function parseTestOutcomes(json: string): Readonly<Record<string, string>> {
  const { testResults } = JSON.parse(json) as {
    readonly testResults: readonly {
      readonly name: string;
      readonly assertionResults: readonly {
        readonly status: string;
        readonly failureMessages: readonly string[];
      }[];
    }[];
  };
  return Object.fromEntries(
    testResults.map(({ name, assertionResults }) => [
      basename(name),
      assertionResults
        .map(({ status, failureMessages }) => failureMessages[0] ?? status)
        .join('\n'),
    ]),
  );
}

const consumerSource = `import { Cluster, ClusterError } from 'corral';
import type { ClusterStatus } from 'corral';
import { judge, runCheck } from 'corral/check';

export async function leaderOf(cluster: Cluster): Promise<string | undefined> {
  const status: ClusterStatus = await cluster.status();
  return status.nodes.find((node) => node.raft?.role === 'leader')?.name;
}
export const all = [Cluster.up, ClusterError, judge, runCheck];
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
