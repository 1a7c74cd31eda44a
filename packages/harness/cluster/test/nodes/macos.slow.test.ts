// Tests what differs for container clusters on macOS, as far as that needs no Docker daemon.
import { chmodSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { findTool } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import type { ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { copyFiles } from '../../src/nodes/access/copy.js';
import { createFileAccess } from '../../src/nodes/access/host-files.js';
import { chooseRuntime } from '../../src/nodes/choose-runtime.js';
import { singleMemberConfig, testPlan } from '../support/plan.js';
import { createTempDir } from '../support/temp-dir.js';

beforeEach(() => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  return () => platform.mockRestore();
});
afterEach(() => void vi.unstubAllEnvs());

const withoutDocker = () => ({ DOCKER_HOST: `unix://${createTempDir()}/docker.sock` });

function checkWithoutDocker(options: Partial<ClusterSpec>): Promise<unknown> {
  const spec = { name: 'x', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  return Cluster.check(createTempDir(), { ...spec, ...options }, withoutDocker());
}

it('never falls back to process nodes', async () => {
  expect(await chooseRuntime(withoutDocker())).toMatchObject({ runtime: 'docker' });
});

it('needs Docker for a spec without a runtime, and names the products', async () => {
  await expect(checkWithoutDocker({})).rejects.toMatchObject({
    code: 'E_NO_DOCKER',
    remedies: expect.arrayContaining([
      'install or start Docker Desktop, Colima or OrbStack',
    ]) as unknown,
  });
});

it("rejects the host's etcd, which cannot run in a container", async () => {
  await expect(checkWithoutDocker({ store: 'etcd' })).rejects.toThrow('--store etcd needs Linux');
});

it('rejects node names that differ only in case', () => {
  const cloudConfigs = { central: singleMemberConfig('hostname: W1\n') };

  expect(() => testPlan({ runtime: 'docker', workers: 1, cloudConfigs })).toThrow(
    'two nodes are named w1',
  );
});

const bsdTar = findTool('bsdtar', process.env, []);
if (bsdTar === undefined) reportNotTested('copying with bsdtar is not tested: it is not installed');

describe.runIf(bsdTar)('with bsdtar', () => {
  const side = createFileAccess('/', '');
  beforeEach(() => {
    const binDir = createTempDir();
    symlinkSync(bsdTar!, join(binDir, 'tar'));
    vi.stubEnv('PATH', `${binDir}:${process.env['PATH']}`);
  });

  it.each(['plain', '@scope', '-C'])('copies a file named %s', async (name) => {
    const [source, target] = [createTempDir(), createTempDir()];
    writeFileSync(join(source, name), 'text');

    await copyFiles({ side, path: join(source, name) }, { side, path: target });

    expect(readFileSync(join(target, name), 'utf8')).toBe('text');
  });

  it('keeps the modes of existing directories', async () => {
    const [source, target] = [createTempDir(), createTempDir()];
    for (const dir of [source, target]) mkdirSync(join(dir, 'sub'), { mode: 0o700 });
    for (const name of ['.', 'sub']) chmodSync(join(source, name), 0o777);

    await copyFiles({ side, path: `${source}/.` }, { side, path: target });

    expect(['.', 'sub'].map((name) => statSync(join(target, name)).mode & 0o777)).toEqual([
      0o700, 0o700,
    ]);
  });

  it('treats exit code 1 as a failure', async () => {
    await expect(buffer(await side.pack(createTempDir(), 'missing'))).rejects.toThrow(
      'cannot read',
    );
  });
});
