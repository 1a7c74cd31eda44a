// Runs the built package with list separators in the paths of its directories. A command either
// works or is refused, and never runs another program than the intended one.
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runAsSubprocess, runInProcess } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const root = join(import.meta.dirname, '../../../..');
const installationsDir = createTempHome(afterAll);
const locations = ['home', 'temp', 'project', 'installation'] as const;
type Location = (typeof locations)[number];

const clusterArgs = ['--preset', 'dev', '-q'];
const oneFault = ['--test', 'a.test.mjs > writes', '--only', 'PUT /v2/keys/a#1=refused'];
const tryArgs = ['try', '--central', '1', ...oneFault, '--', 'npm', 'test'];
const testFile = `import { execSync } from 'node:child_process';
import { test } from 'node:test';
test('writes', () => void execSync('curl -s -XPUT "$CORRAL_URL/v2/keys/a" || true'));
`;

/** Appends `suffix` to the directory name of each of `unusualLocations`. */
function createFixture(suffix: string, unusualLocations: readonly Location[]) {
  let stopClusters = (): Promise<unknown> => Promise.resolve();
  const base = createTempHome((remove) => onTestFinished(() => stopClusters().then(remove)));
  const [home = '', temp = '', project = ''] = locations.map((location) =>
    join(base, unusualLocations.includes(location) ? `${location}${suffix}` : location),
  );
  const installation = install(unusualLocations.includes('installation') ? suffix : undefined);
  mkdirSync(temp);
  writeFile(join(project, 'package.json'), '{ "scripts": { "test": "node --test a.test.mjs" } }');
  writeFile(join(project, 'a.test.mjs'), testFile);
  const command = ['sh', '-c', 'cd "$0" && exec "$@"', project, `${installation}/dist/bin/corral`];
  const corral = (...args: readonly string[]): Promise<RunResult> =>
    runAsSubprocess(args, { home, command, environment: { TMPDIR: temp } });
  stopClusters = () => runInProcess(['down', '--all'], { home });
  return { home, project, installation, corral };
}

/** Returns the directory of the built package, or of a copy whose name ends with `suffix`. */
function install(suffix: string | undefined): string {
  if (suffix === undefined) return root;
  const dir = join(installationsDir, `installation${suffix}`);
  if (existsSync(dir)) return dir;
  for (const name of ['dist', 'package.json'])
    cpSync(join(root, name), join(dir, name), { recursive: true });
  return dir;
}

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function expectRejection({ code, stderr }: RunResult, dir: string): void {
  expect(stderr).toContain(`rename ${dir},`);
  expect(code).toBe(5);
}

function expectFaultToBeTried({ code, stdout, stderr }: RunResult): void {
  expect([code, stdout], stderr).toEqual([0, expect.stringContaining('survived the fault')]);
}

describe('a space and a comma in all directories', () => {
  it('boots a cluster and runs its programs', async () => {
    const { corral } = createFixture(' a,b', locations);

    expect(await corral('up', ...clusterArgs)).toMatchObject({ code: 0 });
    expect(await corral('etcdctl', 'set', '/a', 'b')).toMatchObject({ stdout: 'b\n' });
    expect(await corral('exec', 'leader', '--', 'etcdctl', 'get', '/a')).toMatchObject({
      stdout: 'b\n',
    });
  });

  it("puts Corral's etcd on the PATH of corral run", async () => {
    const { corral, home } = createFixture(' a,b', locations);
    const script = 'command -v etcd && etcd --version';

    const result = await corral('run', '--central', '1', '--', 'sh', '-c', script);

    expect(result.code, result.stderr).toBe(0);
    expect(result.stdout).toContain(home);
  });

  it('runs an npm script in corral try', async () => {
    expectFaultToBeTried(await createFixture(' a,b', locations).corral(...tryArgs));
  });
});

describe('a colon', () => {
  it.each([[['run', '--', 'true']], [tryArgs]])('in CORRAL_HOME refuses %j', async (args) => {
    const { corral, home } = createFixture(':a', ['home']);

    expectRejection(await corral(...args), home);
  });

  it('in CORRAL_HOME boots a cluster, but refuses a session on a process node', async () => {
    const { corral, home } = createFixture(':a', ['home']);

    expect(await corral('up', ...clusterArgs)).toMatchObject({ code: 0 });
    expect(await corral('etcdctl', 'set', '/a', 'b')).toMatchObject({ stdout: 'b\n' });
    expectRejection(await corral('exec', 'leader', '--', 'true'), home);
  });

  it('in the installation refuses to boot process nodes', async () => {
    const { corral, installation } = createFixture(':a', ['installation']);

    expectRejection(await corral('up', ...clusterArgs), installation);
  });

  it('in TMPDIR and in a project without programs of its own works', async () => {
    expectFaultToBeTried(await createFixture(':a', ['temp', 'project']).corral(...tryArgs));
  });

  it('in a project with node_modules/.bin refuses its npm script', async () => {
    const { corral, project } = createFixture(':a', ['project']);
    writeFile(join(project, 'node_modules/.bin/tool'), '');

    expectRejection(await corral(...tryArgs), project);
  });
});
