// Tests when the image that holds the Node binary is reused, against a fake engine that has every image.
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../src/engine/engine.js';
import { provideNodeLayer } from '../src/node-layer.js';

const original = { rootId: 'sha256:1', node: 'node', nodeTime: 1, library: 'libc', libraryTime: 1 };
type Inputs = typeof original;

function provide(dir: string, root: string | undefined, inputs: Inputs): Promise<string> {
  const write = (name: string, text: string, time: number): string => {
    writeFileSync(join(dir, name), text);
    utimesSync(join(dir, name), time, time);
    return join(dir, name);
  };
  const binary = {
    path: write('node', inputs.node, inputs.nodeTime),
    libraries: [{ path: '/lib/libc.so', file: write('libc', inputs.library, inputs.libraryTime) }],
  };
  const getImage = (name: string) => ({
    inspect: () => Promise.resolve({ Id: name === root ? inputs.rootId : 'sha256:other' }),
  });
  return provideNodeLayer({ docker: { getImage } } as unknown as Engine, root, binary, {});
}

it.each<[string, string | undefined, Partial<Inputs>]>([
  ['the root image is rebuilt under the same tag', 'corral/root:r', { rootId: 'sha256:2' }],
  ['the size of Node changes', 'corral/root:r', { node: 'larger node' }],
  ['the time of Node changes', 'corral/root:r', { nodeTime: 2 }],
  ['Node changes without a root image', undefined, { nodeTime: 2 }],
  ['the size of a copied library changes', undefined, { library: 'larger libc' }],
  ['the time of a copied library changes', undefined, { libraryTime: 2 }],
])('uses another image after %s, and the first after a rollback', async (_, root, change) => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-node-layer-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));

  const first = await provide(dir, root, original);

  expect(await provide(dir, root, { ...original, ...change })).not.toBe(first);
  expect(await provide(dir, root, original)).toBe(first);
});
