// The node image of a tree with a planted bug, for the stories that need containers.
import { join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { repoRoot } from '../trial/plant.js';
import { toFailedCommand } from './outcomes.js';
import { Sandbox } from './sandbox.js';
import type { CommandResult, Environment } from './sandbox.js';

/** Whether Docker has the working tree's node image, without which each bug would have to install Debian first. */
export async function hasNodeImage(environment: Environment): Promise<boolean> {
  const { stdout } = await runImageCommand(repoRoot, ['ls'], environment);
  type Image = { readonly name: string; readonly current: boolean };
  const isCurrentNode = ({ name, current }: Image): boolean => name === 'node' && current;
  return tryOrUndefined(() => (JSON.parse(stdout) as Image[]).some(isCurrentNode)) ?? false;
}

/** Builds the node image of `tree`, and returns the function that removes it. */
export async function buildPlantedImage(
  tree: string,
  environment: Environment,
): Promise<() => Promise<void>> {
  const build = await runImageCommand(tree, ['build', 'node', '--no-latest'], environment);
  if (build.exitCode !== 0)
    throw new Error(`cannot build the node image: ${toFailedCommand('error', build).found}`);
  const [image] = JSON.parse(build.stdout) as { reference: string; cached: boolean }[];
  return async () => {
    if (image?.cached === false)
      await runImageCommand(repoRoot, ['rm', image.reference], environment);
  };
}

/** Cannot be interrupted, so that no image with a bug is left behind. */
async function runImageCommand(
  root: string,
  args: readonly string[],
  environment: Environment,
): Promise<CommandResult> {
  const sandbox = new Sandbox({
    environment,
    signal: new AbortController().signal,
    hasContainers: true,
  });
  try {
    const corral = join(root, 'packages/cli/bin/corral.js');
    return await sandbox.runNode([corral, 'image', ...args, '--output', 'json']);
  } finally {
    await sandbox.close();
  }
}
