// Builds the dev container on a local base image, and starts it as devcontainer.json says. To stay
// quick, it gets this clone's built package instead of running `npm ci`.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { baseImageSkipReason, buildBaseImage } from '../../support/base-image.js';

type Config = {
  readonly capAdd: readonly string[];
  readonly securityOpt: readonly string[];
  readonly runArgs: readonly string[];
  readonly init?: boolean;
  readonly remoteUser: string;
  readonly mounts: readonly string[];
  readonly onCreateCommand: string;
  readonly postStartCommand: string;
};

const repoRoot = join(import.meta.dirname, '../../..');
const configDir = join(repoRoot, '.devcontainer');
const workspace = '/workspaces/corral';
const config = JSON.parse(
  readFileSync(join(configDir, 'devcontainer.json'), 'utf8').replace(
    /\$\{containerWorkspaceFolder\}/g,
    workspace,
  ),
) as Config;
/** The image is kept, so that the next run installs no packages. */
const image = 'corral-test/dev-container';
const container = `corral-test-dev-container-${process.pid}`;

describe.skipIf(baseImageSkipReason)('the dev container', () => {
  beforeAll(async () => {
    await docker(
      'build',
      `--build-arg=BASE=${await buildBaseImage('bookworm')}`,
      '-t',
      image,
      configDir,
    );
    const flags = [
      `--name=${container}`,
      `--workdir=${workspace}`,
      ...config.capAdd.map((name) => `--cap-add=${name}`),
      ...config.securityOpt.map((option) => `--security-opt=${option}`),
      ...config.runArgs,
      `--init=${config.init === true}`,
      // Unnamed volumes are removed with the container.
      ...config.mounts.map((mount) => `--mount=${mount.replace(/source=[^,]*,/, '')}`),
    ];
    // The container stops by itself if this test is killed. With `--rm`, Docker 20.10 sometimes removes it
    // during a restart.
    await docker('run', '--detach', ...flags, image, 'sleep', '900');
    await docker('exec', container, 'mkdir', 'tools');
    for (const path of ['.devcontainer', 'dist', 'docker', 'package.json', 'tools/engine.sh'])
      await docker('cp', join(repoRoot, path), `${container}:${workspace}/${path}`);
    await runAsUser(config.onCreateCommand);
    await runAsUser(config.postStartCommand);
  }, 900_000);
  afterAll(() => docker('rm', '--force', '--volumes', container));

  it('gives a user other than root a node_modules of its own', async () => {
    const owners = await runAsUser('mountpoint -q node_modules; id -un; stat -c %U node_modules');

    expect(owners).toBe('node\nnode\n');
  });

  it('has the IPv6 loopback address, which `npm test` needs', async () => {
    expect(await runAsUser('ip -6 address show lo')).toContain('::1/128');
  });

  it('boots process nodes with namespaces, and serves the dashboard to a forwarded port', async () => {
    const output = await runAsUser(`
      dist/bin/corral up --central 1 --workers 0 >&2
      dist/bin/corral exec n1 -- hostname
      curl -fsS -H 'Host: localhost:1234' "$(dist/bin/corral open)"
      dist/bin/corral down >&2`);

    expect(output).toMatch(/^n1\n<!doctype html>/i);
  });

  it('runs containers on its own Docker daemon, also after a restart', async () => {
    await runAsUser("tar -ch /bin/echo $(ldd /bin/echo | grep -o '/[^ ]*') | docker import - echo");

    await docker('restart', container);
    await runAsUser(config.postStartCommand);

    expect(await runAsUser('docker run --rm --pull=never echo /bin/echo hello')).toBe('hello\n');
  });
});

function runAsUser(script: string): Promise<string> {
  return docker('exec', `--user=${config.remoteUser}`, container, 'sh', '-ec', script);
}

async function docker(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)('docker', args, { maxBuffer: Infinity })).stdout;
}
