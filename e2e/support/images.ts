// Helpers that build the component images for a test suite and list their files.
import { text } from 'node:stream/consumers';
import { useImageLock } from '@corral/cluster/testing';
import { buildImages, removeImages } from '@corral/images';
import type { Engine, ImageTarget } from '@corral/images';
import { findEngine } from '@corral/images/engine';
import { extract } from '@corral/images/tar';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';

export async function findEngineOrReport(): Promise<Engine | undefined> {
  const result = await findEngine(process.env);
  if (result.engine === undefined)
    reportNotTested(`images are not tested here: ${result.error.message}`);
  return result.engine;
}

/**
 * Registers hooks that build the images before a suite, and remove the newly built ones after it.
 * Returns a function that maps a target to its image reference.
 */
export function useImages<Target extends ImageTarget>(
  engine: Engine,
  targets: readonly Target[],
): (target: Target) => string {
  const references = new Map<ImageTarget, string>();
  const builtReferences: string[] = [];
  useImageLock();
  beforeAll(async () => {
    // Build one image at a time, so that the earlier ones are still removed if a later build fails.
    for (const target of targets) {
      for (const { reference, cached } of await buildImages(engine, {
        targets: [target],
        pull: false,
        setsLatest: false,
      })) {
        references.set(target, reference);
        if (!cached) builtReferences.push(reference);
      }
    }
  }, 600_000);
  afterAll(async () => {
    if (builtReferences.length > 0) await removeImages(engine, { names: builtReferences });
  });
  return (target) => references.get(target) ?? `${target} was not built`;
}

/** Maps the absolute path of each file and link to its content, or to '' unless `shouldRead` accepts the path. */
export async function listImageFiles(
  { docker }: Engine,
  image: string,
  shouldRead: (path: string) => boolean,
): Promise<ReadonlyMap<string, string>> {
  const container = await docker.createContainer({ Image: image });
  try {
    const files = new Map<string, string>();
    for await (const entry of (await container.export()).pipe(extract())) {
      const path = `/${entry.header.name}`;
      if (entry.header.type !== 'directory')
        files.set(path, shouldRead(path) ? await text(entry) : '');
      entry.resume();
    }
    return files;
  } finally {
    await container.remove({ force: true, v: true });
  }
}
