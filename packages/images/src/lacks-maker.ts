// Whether a registry is needed: the images that are wanted stand on a Debian that is not there, and no
// tool on this machine makes one.
import type { Engine } from './engine/engine.js';
import { madeOnRoot } from './names.js';
import type { ImageTarget } from './names.js';
import { chooseMaker, rootReference } from './root-system.js';
import { debianPackages } from './sources.js';
import { inspectCurrent, inspectImage } from './stored.js';
import type { Environment } from './tool.js';

export async function lacksMaker(
  engine: Engine,
  targets: readonly ImageTarget[],
  folder: string,
  how: {
    readonly mirror?: string | undefined;
    readonly environment?: Environment | undefined;
    /** Where tools are looked for beside PATH. */
    readonly systemFolders?: readonly string[];
  },
): Promise<boolean> {
  // A registry's image takes its packages elsewhere: that is no answer to somebody who names a mirror.
  if (how.mirror !== undefined) return false;
  const lacking = await Promise.all(
    targets.filter(madeOnRoot).map(async (target) => {
      if ((await inspectCurrent(engine, target)) !== undefined) return false;
      const packages = debianPackages(target, folder);
      return (
        (await inspectImage(engine, rootReference({ packages, mirror: undefined }))) === undefined
      );
    }),
  );
  if (!lacking.includes(true)) return false;
  try {
    chooseMaker(how.environment, undefined, how.systemFolders);
    return false;
  } catch {
    return true;
  }
}
