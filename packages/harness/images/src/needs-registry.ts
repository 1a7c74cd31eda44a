// Decides whether a build needs a base image from a registry. On macOS, every missing image does.
// On Linux, only a host without a tool to bootstrap Debian needs one: for a missing root image, or
// for any missing image if the host's Node is not portable.
import type { Engine } from './engine/engine.js';
import { isLinuxHost } from './engine/host-system.js';
import { usesRootImage } from './names.js';
import type { ImageTarget } from './names.js';
import type { ToolSearch } from './node-binary.js';
import { findBootstrapper, rootImageReference } from './root-image.js';
import { readDebianPackages } from './sources.js';
import { inspectCurrentImage, inspectImage } from './local-images.js';

export async function needsRegistry(
  engine: Engine,
  targets: readonly ImageTarget[],
  installDir: string,
  options: ToolSearch & {
    readonly mirror?: string | undefined;
    /** Whether the host's Node can be copied into an image. */
    readonly hasPortableNode: boolean;
  },
): Promise<boolean> {
  // If the user named a Debian mirror, do not fall back to a registry. The registry's base image
  // would ignore the mirror when it installs packages.
  if (isLinuxHost() && (options.mirror !== undefined || canBootstrap(options))) return false;
  const needsByTarget = await Promise.all(
    targets.map(async (target) => {
      if ((await inspectCurrentImage(engine, target)) !== undefined) return false;
      if (!options.hasPortableNode) return true;
      if (!usesRootImage(target)) return false;
      const packages = readDebianPackages(target, installDir);
      const root = rootImageReference({ packages, mirror: undefined });
      return (await inspectImage(engine, root)) === undefined;
    }),
  );
  return needsByTarget.includes(true);
}

function canBootstrap({ environment, systemFolders }: ToolSearch): boolean {
  try {
    findBootstrapper(environment, undefined, systemFolders);
    return true;
  } catch {
    return false;
  }
}
