// Makes a test in a clone run the code in the editor, whatever its vitest configuration. An installed package
// builds nothing.
import { ClusterError } from '@corral/kit';
import { findChangedFile, readRecord } from '@corral/kit/build';
import { findInstallation } from '../model/installation/installation.js';
import { findWorkingTreeDir } from '../model/installation/store-code.js';

let update: Promise<void> | undefined;

/**
 * Builds only once, so that an edit does not change the programs between the tests of a file. Rejects if this
 * module itself comes from a stale build.
 */
export function updatePrograms(): Promise<void> {
  return (update ??= runBuild());
}

async function runBuild(): Promise<void> {
  const tree = findWorkingTreeDir(findInstallation());
  // The clone's own vitest configuration has built the programs before the run.
  if (tree === undefined || process.env['CORRAL_BUILT_TREE'] === tree) return;
  const { inputs = {} } = readRecord(tree, 'library') ?? {};
  const changedFile = import.meta.url.endsWith('.ts') ? undefined : findChangedFile(tree, inputs);
  const { updateOutputs } = await import('@corral/images/programs');
  await updateOutputs(['cluster', 'library'], { installDir: tree });
  if (changedFile === undefined) return;
  throw new ClusterError(
    'E_INSTALLATION',
    `this test has loaded a build of Corral that is older than ${changedFile}. It is rebuilt now, so run the test again`,
  );
}
