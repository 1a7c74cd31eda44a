// Makes a test in a clone run the code in the editor, whatever its vitest configuration. An installed package
// builds nothing.
import { findInstallation } from '../model/installation/installation.js';
import { findWorkingTreeDir } from '../model/installation/store-code.js';

let update: Promise<void> | undefined;

/** Builds only once, so that an edit does not change the programs between the tests of a file. */
export function updatePrograms(): Promise<void> {
  return (update ??= runBuild());
}

async function runBuild(): Promise<void> {
  const tree = findWorkingTreeDir(findInstallation());
  // The clone's own vitest configuration has built the programs before the run.
  if (tree === undefined || process.env['CORRAL_BUILT_TREE'] === tree) return;
  const { updateOutputs } = await import('@corral/images/internal/programs');
  await updateOutputs(['cluster'], { installDir: tree });
}
