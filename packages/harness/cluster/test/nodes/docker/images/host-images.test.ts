// Tests what Corral reads from engines that the tests cannot run. The fake engine responds as those versions do.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connectEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { DockerNodeOptions } from '../../../../src/nodes/docker/container/node-options.js';
import { exportImage } from '../../../../src/nodes/docker/images/export-image.js';
import { findHostImage } from '../../../../src/nodes/docker/images/host-images.js';
import { NodeImages } from '../../../../src/nodes/docker/images/node-images.js';
import { listSharedLayers } from '../../../../src/nodes/docker/images/shared-layers.js';
import { testPlan } from '../../../support/plan.js';

async function connectFake(ApiVersion: string, respond: (url: URL) => unknown): Promise<Engine> {
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '', 'http://engine');
    const version = { Version: '28', ApiVersion, Arch: 'arm64' };
    const body = url.pathname.endsWith('/version') ? version : respond(url);
    response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body ?? {}));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return connectEngine({
    DOCKER_HOST: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
}

describe("containerd's image store", () => {
  /** The engine shows the first of the `present` architectures by default. An export is the platform's name. */
  const connectStore = (api: string, present: readonly string[]): Promise<Engine> =>
    connectFake(api, ({ pathname, searchParams }) => {
      if (pathname.endsWith('/info'))
        return { DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] };
      const requested = /amd64|arm64/.exec(searchParams.get('platform') ?? '')?.[0];
      if (pathname.endsWith('/images/index/get')) return requested ?? 'arm64';
      const selected = api >= '1.49' ? requested : undefined;
      const manifests = ['arm64', 'amd64'].map((architecture) => ({
        ID: architecture,
        Available: present.includes(architecture),
        ImageData: { Platform: { os: 'linux', architecture } },
      }));
      return {
        Id: selected ?? 'index',
        Architecture: selected ?? present[0],
        RootFS: { Layers: [selected ?? present[0]] },
        ...(api >= '1.48' && searchParams.has('manifests') && { Manifests: manifests }),
      };
    });

  it.each([
    [['amd64'], undefined, 'amd64'],
    [['arm64', 'amd64'], undefined, 'arm64'],
    [['arm64', 'amd64'], 'linux/amd64', 'amd64'],
  ])('with %j and the platform %s exports %s', async (present, platform, expected) => {
    const engine = await connectStore('1.51', present);

    const image = await findHostImage(engine, 'app', platform);

    expect(image).toMatchObject({ id: expected, diffIds: [expected] });
    expect(image && (await exportImage(engine, image, text))).toBe(`"${expected}"`);
  });

  it('shares, links and copies the platform that a node requests for each image', async () => {
    const engine = await connectStore('1.51', ['arm64', 'amd64']);
    const expected = [
      { name: 'foreign', id: 'amd64' },
      { name: 'native', id: 'arm64' },
    ];
    const [shared, copied]: [object[], object[]] = [[], []];
    // The node's commands print nothing, so it has linked no image, and gets copies.
    const exec = ({ Cmd, AttachStdin }: { Cmd: string[]; AttachStdin: boolean }) => {
      if (AttachStdin) copied.push({ name: Cmd.at(-2), id: Cmd.at(-1) });
      return {
        start: () => (AttachStdin ? new PassThrough() : new PassThrough().end()).resume(),
        inspect: () => ({ ExitCode: 0 }),
      };
    };
    Object.assign(engine.docker, { getContainer: () => ({ exec }) });
    Object.assign(engine.docker.modem, { demuxStream: () => undefined });
    const plan = testPlan({ runtime: 'docker', loadImage: ['foreign', 'native'] });
    const options = {
      engine,
      key: { home: '/home', name: plan.name },
      plan,
      node: { ...plan.nodes[0], compose: { imagePlatforms: { foreign: 'linux/amd64' } } },
      imageRules: () => plan.loadImage,
      shareImage: (image: object) => Promise.resolve(shared.push(image)),
      pinnedImage: 'node',
    };

    const delivery = await new NodeImages(options as unknown as DockerNodeOptions).prepare(
      undefined,
      false,
    );
    await delivery?.complete();

    expect(shared).toMatchObject(expected);
    expect(delivery?.files[0]).toMatchObject({
      text: expect.stringContaining(JSON.stringify(expected)) as string,
    });
    expect(copied).toEqual(expected);
  });

  it.each([
    ['1.51', ['arm64'], 'linux/amd64'],
    ['1.47', ['amd64'], 'linux/arm64'],
  ])('of API %s with %j lacks %s, which a pull can add', async (api, present, platform) => {
    expect(await findHostImage(await connectStore(api, present), 'app', platform)).toBeUndefined();
  });

  it.each(['1.47', '1.48'])('of API %s cannot select a second platform', async (api) => {
    const engine = await connectStore(api, ['arm64', 'amd64']);

    await expect(findHostImage(engine, 'app', 'linux/amd64')).rejects.toThrow('needs Docker 28.1');
  });
});

it.each(['1.41', '1.53'])('reads the size of the shared layers from API %s', async (api) => {
  const Items = [{ Name: 'corral-layers', UsageData: { Size: 7 } }];
  const engine = await connectFake(api, ({ pathname, searchParams }) => {
    if (pathname.includes('/corral/node:')) return undefined;
    if (!pathname.endsWith('/system/df')) return [];
    if (api === '1.41') return { Volumes: Items };
    return { VolumeUsage: searchParams.has('verbose') ? { Items } : {} };
  });

  expect(await listSharedLayers(engine)).toEqual({ bytes: 7, images: [] });
});
