import { inspect } from 'node:util';
import { ClusterError } from '@corral/kit';
import { extract } from 'tar-stream';
import { describe, expect, it } from 'vitest';
import { buildOnEngine } from '../src/engine-build.js';
import type { EngineBuildOptions } from '../src/engine-build.js';
import { catchClusterError } from './errors.js';
import { FakeEngine, containerdInfo } from './fake-engine.js';

const buildOptions: EngineBuildOptions = {
  target: 'node',
  tags: ['corral/node:abc', 'corral/node:latest'],
  labels: { 'io.corral.image': 'node' },
  baseImages: { ROOT: 'corral/root:r' },
  writeContext: (pack) => {
    pack.entry({ name: 'Dockerfile' }, 'FROM scratch\n');
    pack.finalize();
    return Promise.resolve();
  },
};
const tagResponse = { status: 201, json: undefined };
const buildKitRoutes = {
  'GET /info': { json: containerdInfo },
  'GET /images/corral/root:r/json': { json: { RepoTags: ['corral/root:r'], RepoDigests: [] } },
  'POST /images/corral/root:r/tag': tagResponse,
  'POST /images/corral/node:abc/tag': tagResponse,
};

async function listEntryNames(tar: Buffer): Promise<readonly string[]> {
  const names: string[] = [];
  const reader = extract();
  reader.end(tar);
  for await (const entry of reader) {
    names.push(entry.header.name);
    entry.resume();
  }
  return names;
}

describe('building an image', () => {
  it('sends the context, target, labels and arguments, and applies all tags', async () => {
    await using fake = await FakeEngine.start({
      'POST /build': { lines: [{ stream: 'Step 1/1 : FROM scratch\n' }, { aux: { ID: 'x' } }] },
      'POST /images/corral/node:abc/tag': tagResponse,
    });
    const lines: string[] = [];

    await buildOnEngine(fake.engine, { ...buildOptions, onLine: (line) => lines.push(line) });

    const [, buildRequest, tagRequest] = fake.requests;
    expect(buildRequest!.query).toMatchObject({
      t: 'corral/node:abc',
      target: 'node',
      forcerm: 'true',
      labels: '{"io.corral.image":"node"}',
      buildargs: '{"ROOT":"corral/root:r"}',
    });
    expect(buildRequest!.query).not.toHaveProperty('pull');
    expect(buildRequest!.query).not.toHaveProperty('version');
    expect(await listEntryNames(buildRequest!.body)).toEqual(['Dockerfile']);
    expect(tagRequest).toMatchObject({ route: 'POST /images/corral/node:abc/tag' });
    expect(tagRequest!.query).toEqual({ repo: 'corral/node', tag: 'latest' });
    expect(lines).toEqual(['Step 1/1 : FROM scratch']);
  });

  it('reports the output of a failed step and removes the partial image', async () => {
    await using fake = await FakeEngine.start({
      'POST /build': {
        lines: [
          { stream: 'Step 2/3 : RUN false\n' },
          { stream: ' ---> 0123456789ab\n' },
          { stream: '\u001b[91museradd: no such group\n\u001b[0m' },
          { error: 'The command returned a non-zero code: 6' },
        ],
      },
      'GET /images/0123456789ab/json': { json: { RepoTags: [] } },
      'DELETE /images/0123456789ab': { json: [] },
    });

    const error = await catchClusterError(() => buildOnEngine(fake.engine, buildOptions));

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.message).toBe(
      'building the node image failed: The command returned a non-zero code: 6',
    );
    expect(error.details['log']).toEqual([
      'Step 2/3 : RUN false',
      ' ---> 0123456789ab',
      'useradd: no such group',
    ]);
    expect(fake.routes).toContain('DELETE /images/0123456789ab');
  });

  it("uses BuildKit without compression on containerd's image store, and reports its output", async () => {
    const field = (number: number, ...parts: readonly (Buffer | string)[]): Buffer => {
      const value = Buffer.concat(parts.map((part) => Buffer.from(part)));
      return Buffer.concat([Buffer.of(number * 8 + 2, value.length), value]);
    };
    const pendingStep = field(1, field(3, '[2/2] COPY a /'));
    const startedStep = field(1, field(3, '[1/2] RUN false'), field(5));
    const stderr = field(3, Buffer.of(3 * 8, 2), field(4, 'useradd: no such group\n'));
    const traces = [pendingStep, startedStep, stderr, startedStep].map((status) => ({
      id: 'moby.buildkit.trace',
      aux: status.toString('base64'),
    }));
    await using fake = await FakeEngine.start({
      ...buildKitRoutes,
      'POST /build': { lines: [...traces, { error: 'exit code: 6' }] },
    });

    const error = await catchClusterError(() => buildOnEngine(fake.engine, buildOptions));

    expect(error.details['log']).toEqual(['[1/2] RUN false', 'useradd: no such group']);
    expect(fake.requests.find(({ route }) => route === 'POST /build')?.query).toMatchObject({
      version: '2',
      outputs: expect.stringContaining('"compression":"uncompressed"') as unknown,
    });
  });

  it.each([
    ['successful', []],
    ['failed', [{ error: 'exit code: 6' }]],
  ])(
    'gives BuildKit an alias of the base image, and removes it after a %s build',
    async (_, lines) => {
      await using fake = await FakeEngine.start({ ...buildKitRoutes, 'POST /build': { lines } });

      await Promise.allSettled([buildOnEngine(fake.engine, buildOptions)]);

      const [tagRequest, buildRequest] = fake.requests.slice(2);
      const alias = `127.0.0.1:65536/corral-base:${tagRequest!.query['tag']}`;
      expect(buildRequest!.query['buildargs']).toBe(JSON.stringify({ ROOT: alias }));
      expect(fake.routes.at(-1)).toBe(`DELETE /images/${alias}`);
    },
  );

  it('keeps the alias of a base image that has no other name', async () => {
    await using fake = await FakeEngine.start({
      ...buildKitRoutes,
      'GET /images/0123/json': { json: { RepoTags: [], RepoDigests: [] } },
      'POST /images/0123/tag': tagResponse,
      'POST /build': { lines: [] },
    });

    await buildOnEngine(fake.engine, { ...buildOptions, baseImages: { BASE: '0123' } });

    expect(fake.routes.filter((route) => route.startsWith('DELETE'))).toEqual([]);
  });

  it("hides a proxy's credentials, even if they arrive in two pieces", async () => {
    const url = 'http://ann:s%40cret@proxy:3128';
    await using fake = await FakeEngine.start({
      'POST /build': {
        lines: [
          { stream: `cannot use ${url.slice(0, 14)}` },
          { stream: `${url.slice(14)}\nwrong password s@cret` },
          { error: `bad argument ${url}` },
        ],
      },
    });
    const proxy = { variables: { http_proxy: url }, usesHostNetwork: false, notes: [] };
    const lines: string[] = [];

    const error = await catchClusterError(() =>
      buildOnEngine(fake.engine, { ...buildOptions, proxy, onLine: (line) => lines.push(line) }),
    );

    expect(lines).toEqual(['cannot use http://***@proxy:3128', 'wrong password ***']);
    expect(error.remedies[1]).toContain('a container can reach the proxy');
    expect(inspect(error, { depth: null })).not.toContain('cret');
  });

  it('reports an error that Docker sends only in `errorDetail`', async () => {
    await using fake = await FakeEngine.start({
      'POST /build': { lines: [{ errorDetail: { message: 'no such stage' } }] },
    });

    const error = await catchClusterError(() => buildOnEngine(fake.engine, buildOptions));

    expect(error.message).toBe('building the node image failed: no such stage');
  });

  it('does not remove the last layer of a failed build if it is a tagged image', async () => {
    await using fake = await FakeEngine.start({
      'POST /build': { lines: [{ stream: ' ---> 0123456789ab\n' }, { error: 'no' }] },
      'GET /images/0123456789ab/json': { json: { RepoTags: ['corral/root:r'] } },
    });

    await catchClusterError(() => buildOnEngine(fake.engine, buildOptions));

    expect(fake.routes).not.toContain('DELETE /images/0123456789ab');
  });

  it('suggests how to free space when the disk is full', async () => {
    await using fake = await FakeEngine.start({
      'POST /build': { lines: [{ error: 'write /x: no space left on device' }] },
    });

    const error = await catchClusterError(() => buildOnEngine(fake.engine, buildOptions));

    expect(error.code).toBe('E_DISK_LOW');
    expect(error.message).toContain('write /x: no space left on device');
    expect(error.remedies).toEqual(['corral image rm --all', 'corral gc', 'df -h']);
  });

  it.each([
    ['the classic builder', {}],
    ['BuildKit', buildKitRoutes],
  ])('throws the original error when the context for %s cannot be written', async (_, routes) => {
    await using fake = await FakeEngine.start({ ...routes, 'POST /build': { lines: [] } });
    const cause = new ClusterError('E_IMAGE_BUILD', 'no such program');

    const error = await catchClusterError(() =>
      buildOnEngine(fake.engine, { ...buildOptions, writeContext: () => Promise.reject(cause) }),
    );

    expect(error).toBe(cause);
  });

  it('rejects with the abort reason when aborted', async () => {
    await using fake = await FakeEngine.start({ 'POST /build': 'no-response' });
    const abortController = new AbortController();
    const building = buildOnEngine(fake.engine, {
      ...buildOptions,
      signal: abortController.signal,
    });

    abortController.abort(new Error('interrupted'));

    await expect(building).rejects.toThrow('interrupted');
  });
});
