// Makes a test in a clone run the code in the editor, whatever its vitest configuration. An installed package
// builds nothing.
import { findInstallation } from '../model/installation/installation.js';
import { findWorkingTreeDir } from '../model/installation/store-code.js';
import type { RuntimeKind } from '../model/plan/cluster-plan.js';

/** Each runtime is updated once, so that an edit does not change the programs in the middle of a run. */
const updates = new Map<RuntimeKind, Promise<void>>();

export function updatePrograms(runtime: RuntimeKind): Promise<void> {
  const update = updates.get(runtime) ?? runBuild(runtime);
  updates.set(runtime, update);
  return update;
}

async function runBuild(runtime: RuntimeKind): Promise<void> {
  const tree = findWorkingTreeDir(findInstallation());
  // The clone's own vitest configuration builds what process nodes need before the run.
  const isBuilt = runtime === 'process' && process.env['CORRAL_BUILT_TREE'] === tree;
  if (tree === undefined || isBuilt) return;
  const { listImageOutputs, updateOutputs } = await import('@corral/images/internal/programs');
  const imageOutputs = runtime === 'docker' ? listImageOutputs('node') : [];
  await updateOutputs(['cluster', ...imageOutputs], { installDir: tree });
}
