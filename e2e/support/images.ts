// Component images for a test: built for it, run with dockerode, and read file by file.
import { text } from 'node:stream/consumers';
import { buildImages, removeImages } from '@corral/images';
import type { Engine, ImageTarget } from '@corral/images';
import { findEngine } from '@corral/images/engine';
import { extract } from '@corral/images/tar';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll } from 'vitest';

/** Without an engine, prints the reason. */
export async function engineForImages(): Promise<Engine | undefined> {
  const found = await findEngine(process.env);
  if (found.engine === undefined)
    reportNotTested(`images are not tested here: ${found.error.message}`);
  return found.engine;
}

/**
 * Builds the images before the tests of a suite, and afterwards removes those that were not there before. Returns the
 * lookup of their references.
 */
export function useImages<Target extends ImageTarget>(
  engine: Engine,
  targets: readonly Target[],
): (target: Target) => string {
  const references = new Map<ImageTarget, string>();
  const names: string[] = [];
  /** By repository, the image that was `latest`: a build takes that tag from the user's own. */
  const latest = new Map<string, string>();
  beforeAll(async () => {
    // One by one, so that a failed build leaves none of the earlier ones behind.
    for (const target of targets) {
      const repo = `corral/${target}`;
      const [before] = await engine.docker.listImages({
        filters: { reference: [`${repo}:latest`] },
      });
      if (before !== undefined) latest.set(repo, before.Id);
      for (const { reference, cached } of await buildImages(engine, {
        targets: [target],
        pull: false,
      })) {
        references.set(target, reference);
        if (!cached) names.push(reference);
      }
    }
  }, 600_000);
  afterAll(async () => {
    for (const [repo, id] of latest) await engine.docker.getImage(id).tag({ repo, tag: 'latest' });
    if (names.length > 0) await removeImages(engine, { names });
  });
  return (target) => references.get(target) ?? `${target} was not built`;
}

/** The files and links of an image by absolute path, with the text of those that `shouldRead` selects. */
export async function filesOf(
  { docker }: Engine,
  image: string,
  isRead: (path: string) => boolean,
): Promise<ReadonlyMap<string, string>> {
  const container = await docker.createContainer({ Image: image });
  try {
    const files = new Map<string, string>();
    for await (const entry of (await container.export()).pipe(extract())) {
      const path = `/${entry.header.name}`;
      if (entry.header.type !== 'directory') files.set(path, isRead(path) ? await text(entry) : '');
      entry.resume();
    }
    return files;
  } finally {
    await container.remove({ force: true, v: true });
  }
}
