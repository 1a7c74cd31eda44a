// Whether containers can run on this machine, for tests that need them: an engine that answers and the
// image of the nodes. What is missing is said in one line.
import { findNodeImage } from '@corral/images';
import { findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { reportNotTested } from '@corral/kit/testing';
import { chooseRuntime } from '../../../src/nodes/choose.js';

export type ContainersHere = { readonly engine: Engine; readonly image: string };

export async function containersHere(): Promise<ContainersHere | undefined> {
  const engine = await engineHere();
  const image = engine && (await findNodeImage(engine));
  if (engine !== undefined && image !== undefined) return { engine, image };
  await tellWhy();
  return undefined;
}

/** For tests that bring their own image. */
export async function engineHere(): Promise<Engine | undefined> {
  const { engine } = await findEngine(process.env);
  if (engine === undefined) await tellWhy();
  return engine;
}

/** In the words of `--runtime auto`, as all tests say it. */
async function tellWhy(): Promise<void> {
  const { why } = await chooseRuntime(process.env);
  reportNotTested(`containers are not tested here: ${why}`);
}
