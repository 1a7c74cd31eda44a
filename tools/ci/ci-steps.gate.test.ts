// Runs a copy of `.ci/run` with fake programs, to check what each tier runs and how a failed step is reported.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';

// The script writes a policy file to /usr/sbin, so it gets an empty directory in its place.
const sandbox = [
  '--map-root-user',
  '--mount',
  '--net',
  'sh',
  '-c',
  'mount -t tmpfs none /usr/sbin && exec "$@"',
  'sh',
];
const hasSandbox =
  spawnSync('unshare', [...sandbox, 'grep', '-qx', 'ID=debian', '/etc/os-release']).status === 0;

beforeEach(({ skip }) => {
  skip(
    !hasSandbox,
    'the steps of .ci/run are not tested here: they need Debian and user namespaces',
  );
});

/** A fake program fails if its command line starts with `failingCommand`. */
function runCi(
  args: readonly string[],
  failingCommand = 'none',
): { readonly status: number | null; readonly stdout: string; readonly commands: string[] } {
  const dir = mkdtempSync(join(tmpdir(), 'corral-ci-steps-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  cpSync(join(import.meta.dirname, '../../.ci/run'), join(dir, '.ci/run'));
  mkdirSync(join(dir, 'bin'));
  for (const name of ['apt-get', 'docker', 'dpkg', 'micromamba', 'node', 'npm', 'npx'])
    cpSync(join(import.meta.dirname, 'fake-program.sh'), join(dir, 'bin', name));
  cpSync(join(import.meta.dirname, 'fake-program.sh'), join(dir, 'tools/host/other-engine.sh'));
  const log = join(dir, 'commands');
  writeFileSync(log, '');

  const { status, stdout } = spawnSync('unshare', [...sandbox, join(dir, '.ci/run'), ...args], {
    env: { PATH: `${dir}/bin:/usr/bin:/bin`, COMMAND_LOG: log, FAILING_COMMAND: failingCommand },
    encoding: 'utf8',
  });
  return {
    status,
    stdout,
    commands:
      readFileSync(log, 'utf8').match(/^(npm (run|test)|node tools|other-engine).*/gm) ?? [],
  };
}

const checks = ['npm run --silent typecheck', 'npm run --silent lint'];
const runner = 'node tools/testing/test.js';
const onNewerDocker = `other-engine.sh newer-docker ${runner}`;
const onPodman = `other-engine.sh podman ${runner} engines`;

it.each([
  [[], [...checks, 'npm test --', `${runner} gate`, `${runner} total quick gate`]],
  [
    ['all', '--shard', '2/4'],
    [
      ...checks,
      'npm test -- --shard=2/4',
      `${runner} gate,slow --shard=2/4`,
      `${runner} total quick gate,slow`,
    ],
  ],
  [
    ['all'],
    [
      ...checks,
      'npm test --',
      `${runner} gate,slow`,
      `${onNewerDocker} engines engines/faults engines/images`,
      `${runner} total quick gate,slow newer-docker`,
    ],
  ],
  [
    ['nightly'],
    [
      `${runner} nightly`,
      `${onNewerDocker} gate e2e/tests/failover`,
      onPodman,
      `${runner} total nightly newer-docker podman`,
    ],
  ],
  [
    ['nightly', '--shard=2/3'],
    [
      `${runner} nightly --shard=2/3`,
      `${onNewerDocker} gate e2e/tests/failover --shard=2/3`,
      `${runner} total nightly newer-docker`,
    ],
  ],
  [['matrix', '--api', 'v3'], ['npm run matrix -- --api v3']],
])('runs the tests that the arguments %j select', (args, commands) => {
  expect(runCi(args)).toMatchObject({ status: 0, commands });
});

it.each([
  ['all', 'gate,slow'],
  ['nightly', 'nightly'],
])('tells the tests of %s where the downloaded programs are', (tier, selection) => {
  expect(runCi([tier]).stdout).toContain(`${runner} ${selection} has CORRAL_TEST_GO=/`);
});

it.each([
  ['apt-get install', 'the installation of Debian packages'],
  ['npm ci', 'the installation and build (npm ci)'],
  ['npm run --silent typecheck', 'the type check (npm run typecheck)'],
  ['npm run --silent lint', 'the linter (npm run lint)'],
  ['npx corral image build', 'the build of the node image'],
])('names the step in the summary if `%s` fails', (command, step) => {
  const { status, stdout } = runCi([], command);

  expect(stdout.split('\n').slice(-3)).toEqual([`failed: ${step}`, '0 passed, 1 failed', '']);
  expect(status).toBe(1);
});

it.each(['npm test', `${runner} gate`])(
  'fails after the totals of all tests if `%s` fails',
  (command) => {
    const { status, stdout, commands } = runCi([], command);

    expect(commands.slice(-2)).toEqual([`${runner} gate`, `${runner} total quick gate`]);
    expect(stdout).not.toContain('0 passed');
    expect(status).toBe(1);
  },
);

it('fails after the totals of all tests if a test on another engine fails', () => {
  const { status, commands } = runCi(['nightly'], onNewerDocker);

  expect(commands.slice(-2)).toEqual([onPodman, `${runner} total nightly newer-docker podman`]);
  expect(status).toBe(1);
});
