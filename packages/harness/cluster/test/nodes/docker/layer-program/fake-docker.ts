// Imitates how Docker writes and reads the layers in its data root.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { digest, toHex, toLayers } from '../../../../src/nodes/docker/layer-program/data-root.js';
import type { DataRoot } from '../../../../src/nodes/docker/layer-program/data-root.js';
import type { HostImage } from '../../../../src/nodes/docker/layer-program/protocol.js';

const renderConfig = (diffIds: readonly string[]): string =>
  JSON.stringify({ rootfs: { diff_ids: diffIds } });

/** Each word is the content of one layer. */
export function describeImage(words: string, name = 'app:1'): HostImage {
  const diffIds = words.split(' ').map(digest);
  return { name, id: digest(renderConfig(diffIds)), diffIds };
}

function write(path: string, text: string): void {
  fs.mkdirSync(join(path, '..'), { recursive: true });
  fs.writeFileSync(path, text);
}

/** Writes the image's missing layers as Docker does, and returns how many those were. */
export function loadLikeDocker({ dir }: DataRoot, { id, diffIds }: HostImage): number {
  const missing = toLayers(diffIds)
    .map(({ chainId, diffId }) => ({ hex: toHex(chainId), diffId }))
    .filter(({ hex }) => !fs.existsSync(join(dir, 'image/overlay2/layerdb/sha256', hex)));
  for (const { hex, diffId } of missing) {
    const metadata = { 'cache-id': `own-${hex}`, size: '10', 'tar-split.json.gz': 'split' };
    for (const [name, text] of Object.entries(metadata))
      write(join(dir, 'image/overlay2/layerdb/sha256', hex, name), text);
    write(join(dir, 'overlay2', `own-${hex}`, 'diff/content'), diffId);
    write(join(dir, 'overlay2', `own-${hex}`, 'link'), `OWN${hex.slice(0, 8)}`);
    fs.mkdirSync(join(dir, 'overlay2/l'), { recursive: true });
    fs.symlinkSync(`../own-${hex}/diff`, join(dir, 'overlay2/l', `OWN${hex.slice(0, 8)}`));
  }
  write(join(dir, 'image/overlay2/imagedb/content/sha256', toHex(id)), renderConfig(diffIds));
  return missing.length;
}

/** Reads the layers that Docker would mount for the image, starting with the lowest. */
export function readMountedLayers(root: DataRoot, { diffIds }: HostImage): readonly string[] {
  const read = (...names: string[]): string => fs.readFileSync(join(root.dir, ...names), 'utf8');
  const top = toHex(toLayers(diffIds).at(-1)!.chainId);
  const cacheId = read('image/overlay2/layerdb/sha256', top, 'cache-id');
  const links = `l/${read('overlay2', cacheId, 'link')}:${read('overlay2', cacheId, 'lower')}`;
  return links
    .split(':')
    .map((path) => read('overlay2', path, 'content'))
    .reverse();
}
