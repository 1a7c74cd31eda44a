// Runs the README's commands as a newcomer: an unprivileged user with umask 002, without user namespaces
// or Docker, and with a distribution's Node or else the newest one. It omits what needs Docker, and most
// of `npm test` and the failover suite. The other tests usually run as root, with a standard Node.
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { useImageLock } from '@corral/cluster/testing';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/docker.js';
import { findEngineOrReport } from '../../support/images.js';
import { listHostDependentTests, testReadmeCommands } from '../../support/readme.js';

const newcomerScript = join(import.meta.dirname, '../../support/newcomer.sh');
const corral = join(import.meta.dirname, '../../../node_modules/.bin/corral');
const distributionNode = process.env['CORRAL_TEST_DISTRO_NODE'];
if (distributionNode === undefined)
  reportNotTested("a distribution's Node is not tested here: set CORRAL_TEST_DISTRO_NODE");
const node = distributionNode ?? process.execPath;
const nodeVersion = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
const env = { ...process.env, PATH: `${dirname(node)}${delimiter}${process.env['PATH'] ?? ''}` };
const canBuildImages =
  distributionNode !== undefined &&
  findTool('mmdebstrap', process.env) !== undefined &&
  (await findEngineOrReport()) !== undefined;
const canImitate =
  process.getuid?.() === 0 &&
  spawnSync('unshare', ['--mount', '--net', 'ip', 'link', 'set', 'lo', 'up']).status === 0;
if (!canImitate) {
  const reason = 'the README is not run as a newcomer: that needs root, namespaces and iproute2';
  // On GitHub, a skip would go unnoticed.
  if (process.env['GITHUB_ACTIONS'] !== undefined) throw new Error(reason);
  reportNotTested(reason);
}

describe.runIf(canImitate)(`the README for a newcomer with Node ${nodeVersion}`, () => {
  const outputOf = testReadmeCommands({
    replacements: {
      // The README's first command has already run `npm ci`.
      'npm ci && npm test': `npm test -- e2e/tests/harness/smoke ${listHostDependentTests().join(' ')}`,
      // The README says that `--runtime docker` needs Docker.
      '--runtime docker': '--runtime process',
      '-- failover': '-- failover/article',
    },
    runScript,
  });

  it('runs without privileges or user namespaces, with umask 002 and that Node', () => {
    expect(outputOf('npm ci')).toContain(`newcomer 0002 ${nodeVersion}\nunshare: unshare failed`);
  });

  it('runs the smoke tests', () => {
    expect(outputOf('npm test')?.match(/^verified: /gm)).toHaveLength(3);
  });

  it('explains why it skips the tests that need root', () => {
    expect(outputOf('npm test')).toContain('chown needs root');
  });

  it('tests the failover of process nodes, and explains why it skips containers', () => {
    expect(outputOf('e2e -- failover')).toContain('containers are not tested here');
    expect(outputOf('e2e -- failover')).toMatch(/^1 passed, 0 failed/m);
  });
});

// This stands in for the README's image build, which the newcomer omits. It runs as the caller.
describe.runIf(canBuildImages)('the image build', () => {
  useImageLock();

  it("builds a working image with a distribution's Node", async () => {
    const { stdout } = await promisify(execFile)(
      corral,
      ['image', 'build', 'kv-raft', '--no-latest'],
      { env },
    );

    const [image = ''] = stdout.split(' ');
    // An image that existed before is the user's.
    if (stdout.includes('built')) onTestFinished(() => void docker('rmi', image));
    expect(docker('run', '--rm', image, '--version')).toMatch(/\d+\.\d+\.\d+/);
    expect(docker('run', '--rm', '--entrypoint=/usr/bin/node', image, '-v')).toMatch(/^v26\./);
  }, 300_000);
});

// The newcomer has no namespaces, so that only here a node's root must contain Node's libraries.
it.runIf(distributionNode !== undefined && canImitate)(
  "runs Corral's tools inside a process node with a distribution's Node",
  async () => {
    const home = mkdtempSync(join(tmpdir(), 'corral-distro-node-'));
    const run = (line: string) =>
      promisify(execFile)(corral, line.split(' '), { env: { ...env, CORRAL_HOME: home } });
    onTestFinished(async () => {
      await run('down default --if-exists');
      await rm(home, { recursive: true });
    });
    await run('up --runtime process --central 1 --workers 0');

    expect((await run('exec n1 -- etcdctl set /a value')).stdout).toBe('value\n');
  },
);

async function runScript(script: string, clone: string): Promise<string> {
  const describeMachine = 'echo "$(id -un) $(umask) $(node --version)"; unshare --user true 2>&1';
  const args = [dirname(clone), 'bash', '-c', `${describeMachine}\n${script}`];
  const running = promisify(execFile)(newcomerScript, args, {
    env,
    maxBuffer: Infinity,
    timeout: 25 * 60_000,
    // `unshare` ignores SIGTERM while it waits for its child.
    killSignal: 'SIGKILL',
  });
  running.child.stdin?.end();
  return (await running).stdout;
}
