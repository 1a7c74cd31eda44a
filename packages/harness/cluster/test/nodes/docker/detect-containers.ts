// Connects to the Docker daemon for tests that use it directly. Reports a missing requirement in one line.
import { nodeImageReference } from '@corral/images';
import { connectEngine, findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { reportNotTested } from '@corral/kit/testing';
import { hasDocker } from '../../../src/testing/containers.js';

/** `image` exists only in tests that use `useNodeImage` or `withNodeImage`. */
export type ContainerSupport = { readonly engine: Engine; readonly image: string };

export async function detectContainerSupport(): Promise<ContainerSupport | undefined> {
  if (!(await hasDocker())) return undefined;
  return { engine: await connectEngine(process.env), image: nodeImageReference() };
}

/** Checks only for a Docker daemon, for tests that boot no nodes. */
export async function detectEngine(): Promise<Engine | undefined> {
  const { engine, error } = await findEngine(process.env);
  if (engine === undefined) reportNotTested(`images are not tested here: ${error.message}`);
  return engine;
}
