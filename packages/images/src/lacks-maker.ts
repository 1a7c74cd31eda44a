// Decides whether a build needs a registry. It does if a requested image needs a Debian root image
// that does not exist, and the host has no tool to bootstrap one.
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
  installDir: string,
  options: {
    readonly mirror?: string | undefined;
    readonly environment?: Environment | undefined;
    /** Directories to search for tools in addition to PATH. */
    readonly systemFolders?: readonly string[];
  },
): Promise<boolean> {
  // A base image from a registry would install its packages from elsewhere, ignoring the mirror
  // that the user asked for.
  if (options.mirror !== undefined) return false;
  const isRootMissing = await Promise.all(
    targets.filter(madeOnRoot).map(async (target) => {
      if ((await inspectCurrent(engine, target)) !== undefined) return false;
      const packages = debianPackages(target, installDir);
      return (
        (await inspectImage(engine, rootReference({ packages, mirror: undefined }))) === undefined
      );
    }),
  );
  if (!isRootMissing.includes(true)) return false;
  try {
    chooseMaker(options.environment, undefined, options.systemFolders);
    return false;
  } catch {
    return true;
  }
}
