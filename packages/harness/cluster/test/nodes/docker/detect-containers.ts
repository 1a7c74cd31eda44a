// Detects whether tests can run containers on this host, which needs a reachable Docker daemon and
// the node image. Reports a missing requirement in one line.
import { findNodeImage } from '@corral/images';
import { findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { reportNotTested } from '@corral/kit/testing';
import { chooseRuntime } from '../../../src/nodes/choose-runtime.js';

export type ContainerSupport = { readonly engine: Engine; readonly image: string };

export async function detectContainerSupport(): Promise<ContainerSupport | undefined> {
  const engine = await detectEngine();
  const image = engine && (await findNodeImage(engine));
  if (engine !== undefined && image !== undefined) return { engine, image };
  await reportSkipReason();
  return undefined;
}

/** Checks only for a Docker daemon, for tests that build their own image. */
export async function detectEngine(): Promise<Engine | undefined> {
  const { engine } = await findEngine(process.env);
  if (engine === undefined) await reportSkipReason();
  return engine;
}

/** Reports the same reason as `--runtime auto`, so that all tests use one wording. */
async function reportSkipReason(): Promise<void> {
  const { why: reason } = await chooseRuntime(process.env);
  reportNotTested(`containers are not tested here: ${reason}`);
}
