// Builds the working tree for `corral up --dev`, before an existing cluster is removed.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findWorkingTree } from '@corral/cluster/dev';
import { buildPrograms } from '@corral/cluster';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { createProgress } from '../../options/options.js';
import type { CommonOptions } from '../../options/output-format.js';

/**
 * Builds the working tree's programs into a temporary directory. Disposing of the result removes the
 * directory. Throws ClusterError E_DEV_TREE or E_DEV_BUILD.
 */
export async function buildDevCode(
  flags: CommonOptions,
  context: Context,
): Promise<Disposable & { readonly dir: string }> {
  const tree = tryOrUndefined(() => findWorkingTree(import.meta.dirname));
  if (tree === undefined) {
    throw new ClusterError(
      'E_DEV_TREE',
      '--dev needs the sources, which this installation of Corral lacks',
      {
        remedies: ['run the command in a Corral clone, after npm ci'],
      },
    );
  }
  const dir = mkdtempSync(join(tmpdir(), 'corral-dev-'));
  const remove = (): void => rmSync(dir, { recursive: true, force: true });
  const progress = createProgress(flags, context, 'corral up --dev');
  try {
    await buildPrograms(tree, dir, { onProgress: progress.on, signal: context.signal });
    return { dir, [Symbol.dispose]: remove };
  } catch (error) {
    remove();
    throw error;
  } finally {
    progress.close();
  }
}
