// Runs the built package with list separators in the paths of its directories. A command either
// works or is refused, and never runs another program than the intended one.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runAsSubprocess } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const root = join(import.meta.dirname, '../../../..');
const locations = ['home', 'temp', 'project', 'installation'] as const;
type Location = (typeof locations)[number];

const clusterArgs = ['--preset', 'dev', '-q'];
const tryArgs = ['try', '--central', '1', '--', 'npm', 'test'];
const testFile = `import { test } from 'node:test';
test('writes', () => {
  const options = { method: 'PUT', signal: AbortSignal.timeout(2000) };
  return fetch(process.env.CORRAL_URL + '/v2/keys/a', options).catch(() => undefined);
});
`;

/** Appends `suffix` to the directory name of each of `unusualLocations`. */
function createFixture(suffix: string, unusualLocations: readonly Location[]) {
  let stopClusters = (): Promise<unknown> => Promise.resolve();
  const base = createTempHome((remove) => onTestFinished(() => stopClusters().then(remove)));
  const [home = '', temp = '', project = '', installation = ''] = locations.map((location) =>
    join(base, unusualLocations.includes(location) ? `${location}${suffix}` : location),
  );
  for (const name of ['dist', 'package.json'])
    cpSync(join(root, name), join(installation, name), { recursive: true });
  mkdirSync(temp);
  writeFile(join(project, 'package.json'), '{ "scripts": { "test": "node --test a.test.mjs" } }');
  writeFile(join(project, 'a.test.mjs'), testFile);
  const command = ['sh', '-c', 'cd "$0" && exec "$@"', project, `${installation}/dist/bin/corral`];
  const corral = (...args: readonly string[]): Promise<RunResult> =>
    runAsSubprocess(args, { home, command, environment: { TMPDIR: temp } });
  stopClusters = () => corral('down', '--all');
  return { home, project, installation, corral };
}

function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function expectRejection({ code, stderr }: RunResult, dir: string): void {
  expect(stderr).toContain(`rename ${dir},`);
  expect(code).toBe(5);
}

function expectTestToBeListed({ stderr }: RunResult): void {
  expect(stderr).toContain('1 test found, running one at a time');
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
    expectTestToBeListed(await createFixture(' a,b', locations).corral(...tryArgs));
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
    expectTestToBeListed(await createFixture(':a', ['temp', 'project']).corral(...tryArgs));
  });

  it('in a project with node_modules/.bin refuses its npm script', async () => {
    const { corral, project } = createFixture(':a', ['project']);
    writeFile(join(project, 'node_modules/.bin/tool'), '');

    expectRejection(await corral(...tryArgs), project);
  });
});
