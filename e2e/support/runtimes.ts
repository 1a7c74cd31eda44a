// Detects the kinds of nodes that tests can boot on this host.
import { chooseRuntime } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import { findNodeImage } from '@corral/images';
import { findEngine } from '@corral/images/engine';

/** Returns undefined if nodes of this kind can boot without an image build. */
export async function findRuntimeSkipReason(runtime: RuntimeKind): Promise<string | undefined> {
  if (runtime === 'process')
    return process.platform === 'linux'
      ? undefined
      : 'process nodes are not tested here: they need Linux';
  const problem = await findContainerProblem();
  return problem && `containers are not tested here: ${problem}`;
}

async function findContainerProblem(): Promise<string | undefined> {
  if (process.platform === 'linux') {
    const { runtime, why: reason } = await chooseRuntime(process.env);
    return runtime === 'docker' ? undefined : reason;
  }
  // On other systems, `chooseRuntime` chooses containers without checking their requirements.
  const { engine, error } = await findEngine(process.env);
  if (engine === undefined) return error.message;
  return (await findNodeImage(engine)) === undefined
    ? 'they need the node image: corral image build node'
    : undefined;
}
