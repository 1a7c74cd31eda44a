// Tests which builds of an image reach the layer store and a node, over rebuilds, restarts and failures.
import { scheduler } from 'node:timers/promises';
import type Docker from 'dockerode';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { DockerNodeOptions } from '../../../../src/nodes/docker/container/node-options.js';
import { leaseHolderLabel } from '../../../../src/nodes/docker/engine/labels.js';
import { copyImage } from '../../../../src/nodes/docker/images/copy-image.js';
import { ImageSharer } from '../../../../src/nodes/docker/images/image-sharer.js';
import type { ImageSharerOptions } from '../../../../src/nodes/docker/images/image-sharer.js';
import { NodeImages } from '../../../../src/nodes/docker/images/node-images.js';
import { unusedBytesMax } from '../../../../src/nodes/docker/images/removal-plan.js';
import type { HostImage } from '../../../../src/nodes/docker/layer-program/protocol.js';
import { testPlan } from '../../../support/plan.js';

const fakes = vi.hoisted(() => ({
  exec: vi.fn(),
  find: vi.fn(),
  send: vi.fn(),
  store: vi.fn(),
  remove: vi.fn(),
  unlock: vi.fn(),
}));
vi.mock('../../../../src/nodes/docker/exec/exec.js', () => ({
  execInContainer: (_engine: unknown, _container: unknown, args: string[]) =>
    Promise.resolve({ code: 0, stdout: fakes.exec(args.join(' ')) as string }),
}));
vi.mock('../../../../src/nodes/docker/images/host-images.js', async (original) => ({
  ...(await original<object>()),
  findHostImage: fakes.find,
}));
vi.mock('../../../../src/nodes/docker/images/export-image.js', () => ({ exportImage: fakes.send }));
vi.mock('../../../../src/nodes/docker/images/partial-export.js', () => ({
  withImageExports: (_engine: unknown, _signal: unknown, use: (send: unknown) => unknown) =>
    use(fakes.send),
}));
vi.mock('../../../../src/nodes/docker/images/layer-store.js', () => ({
  lockTimeoutSeconds: 60,
  readLayerProgram: () => '',
  withLayerStore: (_access: unknown, use: (run: unknown) => Promise<unknown>) =>
    use(fakes.store).finally(fakes.unlock),
}));
vi.mock('../../../../src/nodes/docker/images/shared-layers.js', () => ({
  removeSharedLayers: fakes.remove,
}));

const build = (id: string): HostImage => ({ name: 'app', id, diffIds: ['base', 'lib', id] });
const engine = {} as ImageSharerOptions['engine'];
const key = { home: '/home', name: 'x' };

beforeEach(() => void vi.resetAllMocks());

it('leases each build once, fills the missing ones, and survives a failure', async () => {
  const events: string[] = [];
  fakes.store.mockImplementation((command: string, request: HostImage & { image?: HostImage }) => {
    const { id } = request.image ?? request;
    events.push(`${command} ${id}`);
    if (command === 'lease') return { isStored: id === 'stored', storedLayerCount: 2 };
    if (id === 'broken') throw new Error('no space');
    return unusedBytesMax + (id === 'large' ? 1 : 0);
  });
  fakes.send.mockImplementation((_image, count: number, receive: () => unknown) => {
    events.push(`skip ${count}`);
    return receive();
  });
  fakes.remove.mockImplementation((_engine, scope: string) =>
    Promise.resolve(events.push(`remove ${scope}`)),
  );
  const ensureNetwork = () => Promise.resolve().then(() => events.push('network'));
  const options = { engine, key, ensureNetwork, logger: { warn: () => events.push('warning') } };
  const sharer = new ImageSharer(options as unknown as ImageSharerOptions);
  const share = async (id: string): Promise<string> => {
    await Promise.all([sharer.share(build(id), 'node'), sharer.share(build(id), 'node')]);
    return events.splice(0).join(', ');
  };

  expect(await share('v1')).toBe('network, lease v1, skip 2, fill v1');
  expect(await share('stored')).toBe('network, lease stored');
  expect(await share('broken')).toBe('network, lease broken, skip 2, fill broken, warning');
  expect(await share('large')).toBe('network, lease large, skip 2, fill large, remove excess');
  expect(await share('v1')).toBe('');
  await sharer.close();
  expect(await share('v2')).toBe('warning');
});

it('lets nodes use a stored image while its container is removed, and closes only after that', async () => {
  const removal: PromiseWithResolvers<void> = Promise.withResolvers();
  fakes.unlock.mockReturnValue(removal.promise);
  fakes.store.mockReturnValue({ isStored: true });
  const options = { engine, key, ensureNetwork: () => Promise.resolve() };
  const sharer = new ImageSharer(options as unknown as ImageSharerOptions);
  const events: string[] = [];

  void sharer.share(build('v1'), 'node').then(() => events.push('shared'));
  await scheduler.yield();
  const closed = sharer.close().then(() => events.push('closed'));
  await scheduler.yield();
  expect(events).toEqual(['shared']);

  removal.resolve();
  await closed;
});

it.each([
  ['', 0],
  ['base \nbase lib v1 \nother ', 2],
  ['lib base v2 ', 0],
  ['base other v2 ', 1],
  ['base lib v2 more ', 3],
])('sends a node with the images %j all but the lowest %i layers', async (layers, count) => {
  fakes.find.mockResolvedValue(build('v2'));
  fakes.exec.mockReturnValueOnce('different').mockReturnValueOnce(layers);

  await copyImage({ engine, node: 'n1', container: 'n1' }, 'app', fakes.send);

  expect(fakes.send).toHaveBeenCalledExactlyOnceWith(build('v2'), count, expect.anything());
});

describe('the start of a node', () => {
  const containers = {
    new: undefined,
    existing: { Config: { Labels: { [leaseHolderLabel]: 'x' } } },
    older: { Config: { Labels: {} } },
  };

  /** The node links nothing. `comparison` says how its image relates to the host's. */
  function createNode() {
    const plan = testPlan({ runtime: 'docker', loadImage: ['app'] });
    const shareImage = vi.fn(() => Promise.resolve());
    const options = {
      engine,
      key,
      plan,
      node: plan.nodes[0],
      shareImage,
      pinnedImage: 'node',
      isNew: () => true,
      imageRules: () => plan.loadImage,
    };
    const images = new NodeImages(options as unknown as DockerNodeOptions);
    const start = async (kind: keyof typeof containers, comparison: string, isHealing = false) => {
      fakes.exec.mockReturnValue(comparison);
      const delivery = await images.prepare(
        containers[kind] as unknown as Docker.ContainerInspectInfo,
        isHealing,
      );
      await delivery?.complete();
      return JSON.stringify(delivery?.files[0]);
    };
    return { images, shareImage, start };
  }

  it.each([
    ['new', 'absent', false, 1, 1],
    ['existing', 'different', false, 1, 1],
    ['existing', 'same', false, 1, 0],
    ['existing', 'different', true, 0, 0],
    ['existing', 'absent', true, 0, 1],
    ['older', 'different', false, 0, 1],
  ] as const)(
    'that is %s, with the image %s and healing %s, shares %i and copies %i',
    async (kind, comparison, isHealing, shareCount, copyCount) => {
      const { shareImage, start } = createNode();
      fakes.find.mockResolvedValue(build('v2'));

      expect(await start(kind, comparison, isHealing)).toContain(`keepsExisting\\":${isHealing}`);

      expect(shareImage).toHaveBeenCalledTimes(shareCount);
      expect(fakes.send).toHaveBeenCalledTimes(copyCount);
    },
  );

  it('fails without its image only the first time, and later warns until it has one', async () => {
    const { images, start } = createNode();
    fakes.find.mockResolvedValue(undefined);

    await expect(start('new', 'absent')).rejects.toThrow('has no such image');
    expect(fakes.exec).toHaveBeenLastCalledWith(expect.stringMatching(/touch .*done$/));
    await start('existing', 'absent');
    expect(images.warnings).toEqual([expect.stringContaining('has no such image')]);
    await start('existing', 'different');

    expect([images.warnings, images.isLoading, fakes.send.mock.calls]).toEqual([[], false, []]);
  });
});
