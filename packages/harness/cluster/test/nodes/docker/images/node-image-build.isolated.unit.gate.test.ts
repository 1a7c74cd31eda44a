// Tests who builds the node image, and with which tags. The Docker daemon and the build are replaced.
import { randomUUID } from 'node:crypto';
import type { BuildOptions, Engine } from '@corral/images';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Cluster } from '../../../../src/client/cluster.js';
import { chooseRuntime } from '../../../../src/nodes/choose-runtime.js';
import { buildNodeImage } from '../../../../src/nodes/docker/images/node-image.js';
import { DockerProvider } from '../../../../src/nodes/docker/provider.js';
import { hasDocker, useNodeImage, withNodeImage } from '../../../../src/testing/containers.js';
import { bootTestCluster } from '../../../../src/testing/test-cluster.js';
import { createTempDir } from '../../../support/temp-dir.js';

const engine = { address: `unix:///${randomUUID()}`, isLocal: true } as Engine;
const builds: BuildOptions[] = [];
let finishBuild = (): Promise<void> => Promise.resolve();

vi.mock('@corral/images', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  readEngineInfo: () => Promise.resolve({ CgroupDriver: 'systemd' }),
  findNodeImage: () => Promise.resolve(undefined),
  listImages: () => Promise.resolve([{ name: 'node', references: ['corral/node:0123456789ab'] }]),
  buildImages(_engine: Engine, options: BuildOptions) {
    builds.push(options);
    options.onStep?.({ kind: 'step', name: 'debian', state: 'started' });
    return finishBuild();
  },
}));
vi.mock('@corral/images/engine', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  connectEngine: () => Promise.resolve(engine),
  findEngine: () => Promise.resolve({ engine }),
}));
vi.mock('../../../../src/nodes/docker/engine/reachability.js', () => ({
  explainUnreachableNodes: () => Promise.resolve(undefined),
  requireReachableNodes: () => Promise.resolve(),
}));
vi.mock('../../../../src/client/garbage-collection.js', () => ({
  removeAbandonedClusters: () => Promise.resolve(),
}));
vi.spyOn(DockerProvider.prototype, 'choose').mockResolvedValue(undefined as never);

afterEach(() => {
  builds.length = 0;
  finishBuild = () => Promise.resolve();
});

describe('a boot that has to build the image', () => {
  it.each([
    { kind: 'ordinary', isTemporary: false, spec: {}, setsLatest: true },
    { kind: 'temporary', isTemporary: true, spec: {}, setsLatest: false },
    { kind: 'dev', isTemporary: false, spec: { devCodeDir: '/code' }, setsLatest: false },
  ])(
    'passes setsLatest: $setsLatest for a $kind cluster',
    async ({ isTemporary, spec, setsLatest }) => {
      finishBuild = () => Promise.reject(new Error('the test ends here'));

      const boot = Cluster.up({
        home: createTempDir(),
        isTemporary,
        spec: { ...spec, runtime: 'docker' },
      });

      await expect(boot).rejects.toThrow('the test ends here');
      expect(builds).toMatchObject([{ setsLatest }]);
    },
  );

  it('says so on stderr in a fixture', async () => {
    finishBuild = () => Promise.reject(new Error('the test ends here'));
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());

    await expect(bootTestCluster({ runtime: 'docker' }, {})).rejects.toThrow('the test ends here');

    expect(write).toHaveBeenCalledWith(expect.stringContaining('building the node image'));
  });

  it('waits until an earlier build has ended', async () => {
    const steps: string[] = [];
    const onStep: BuildOptions['onStep'] = ({ name, state }) => steps.push(`${name} ${state}`);
    let secondBuild: Promise<void> | undefined;
    finishBuild = async () => {
      finishBuild = () => Promise.resolve();
      secondBuild = buildNodeImage(engine, { onStep });
      await expect.poll(() => steps).not.toEqual([]);
    };

    await buildNodeImage(engine, {});
    await secondBuild;

    expect(steps).toEqual(['image lock started', 'image lock done', 'debian started']);
  });
});

it('lets `up --dev` choose containers after a build that did not set `latest`', async () => {
  expect(await chooseRuntime({}, { mayUpdateImage: true })).toMatchObject({ runtime: 'docker' });
});

describe("the repository's tests", () => {
  it('are not skipped for lack of the image', async () => {
    expect(await hasDocker()).toBe(true);
  });

  it(withNodeImage('get the image for a single test'), () => {
    expect(builds).toMatchObject([{ setsLatest: false }]);
  });

  it('get no image for the neighbor of such a test', () => {
    expect(builds).toEqual([]);
  });

  describe('in a suite of containers', () => {
    useNodeImage();

    it('get the image', () => {
      expect(builds).toMatchObject([{ setsLatest: false }]);
    });
  });

  describe('in a suite of process nodes', () => {
    useNodeImage('process');

    it('get no image', () => {
      expect(builds).toEqual([]);
    });
  });
});
