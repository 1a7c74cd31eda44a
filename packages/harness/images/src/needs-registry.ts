// Decides whether a build needs a registry. It does if a requested image needs a Debian root image
// that does not exist, and the host has no tool to bootstrap one. On macOS, every missing image
// needs the registry's base image.
import type { Engine } from './engine/engine.js';
import { usesRootImage } from './names.js';
import type { ImageTarget } from './names.js';
import { isLinuxHost } from './engine/host-system.js';
import { findBootstrapper, rootImageReference } from './root-image.js';
import { readDebianPackages } from './sources.js';
import { inspectCurrentImage, inspectImage } from './local-images.js';
import type { Environment } from './tool.js';

export async function needsRegistry(
  engine: Engine,
  targets: readonly ImageTarget[],
  installDir: string,
  options: {
    readonly mirror?: string | undefined;
    readonly environment?: Environment | undefined;
    readonly systemFolders?: readonly string[];
  },
): Promise<boolean> {
  if (!isLinuxHost()) {
    const images = await Promise.all(targets.map((target) => inspectCurrentImage(engine, target)));
    return images.includes(undefined);
  }
  // If the user named a Debian mirror, do not fall back to a registry. The registry's base image
  // would ignore the mirror when it installs packages.
  if (options.mirror !== undefined) return false;
  const missingByTarget = await Promise.all(
    targets.filter(usesRootImage).map(async (target) => {
      if ((await inspectCurrentImage(engine, target)) !== undefined) return false;
      const packages = readDebianPackages(target, installDir);
      return (
        (await inspectImage(engine, rootImageReference({ packages, mirror: undefined }))) ===
        undefined
      );
    }),
  );
  if (!missingByTarget.includes(true)) return false;
  try {
    findBootstrapper(options.environment, undefined, options.systemFolders);
    return false;
  } catch {
    return true;
  }
}
