// Gets the programs of an image from the build in dist/. Only a clone can rebuild them.
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { makeTempDir } from '@corral/kit/temporary';
import { createBuildError } from './disk-space.js';
import { includesInstallation, listImagePrograms } from './names.js';
import type { ImageTarget } from './names.js';
import { findInstallDir, isProgramFile } from './sources.js';
import { startTool } from './tool.js';
import type { Environment } from './tool.js';

/** A directory with a `programs` subdirectory, like dist/. Disposing removes it if it is a copy. */
type Bundles = { readonly dir: string } & Disposable;

type ToolOptions = {
  readonly installDir?: string;
  readonly environment?: Environment | undefined;
  readonly signal?: AbortSignal | undefined;
};

const buildScript = 'tools/build/build.js';

/**
 * Brings outputs of tools/build/outputs.js up to date, despite type errors. Does nothing in an installed
 * package. Throws ClusterError E_IMAGE_BUILD or E_DISK_LOW with the build's output.
 */
export async function updateOutputs(
  names: readonly string[],
  { installDir = findInstallDir(), environment, signal }: ToolOptions = {},
): Promise<void> {
  if (!isClone(installDir)) return;
  await runScript([join(installDir, buildScript), '--ignore-type-errors', ...names], {
    environment,
    signal,
  });
}

/** Returns the outputs that go into the image `target`. */
export function listImageOutputs(target: ImageTarget): readonly string[] {
  return includesInstallation(target) ? ['package'] : ['launchers', ...listImagePrograms(target)];
}

/**
 * Returns the programs of `target`. A V8 code cache works only with the Node binary that wrote it. So if the
 * image gets another `node` than the host's, a clone returns a copy with caches for that binary.
 */
export async function openBundles(
  target: ImageTarget,
  {
    installDir = findInstallDir(),
    node,
    ...options
  }: ToolOptions & { readonly node?: string | undefined },
): Promise<Bundles> {
  const dist = join(installDir, 'dist');
  if (node === undefined || !isClone(installDir) || includesInstallation(target))
    return { dir: dist, [Symbol.dispose]: () => undefined };
  const dir = makeTempDir();
  const remove = (): void => rmSync(dir, { recursive: true, force: true });
  try {
    const [from, to] = [join(dist, 'programs'), join(dir, 'programs')];
    const filter = (path: string): boolean =>
      path === from || isProgramFile(target, relative(from, path).replace(/^[^.]+$/, '$&/'));
    cpSync(from, to, { recursive: true, filter });
    await runScript([join(installDir, 'tools/build/warm-up.js'), to], options, node);
  } catch (error) {
    remove();
    throw error;
  }
  return { dir, [Symbol.dispose]: remove };
}

function isClone(installDir: string): boolean {
  return existsSync(join(installDir, buildScript));
}

async function runScript(
  args: readonly string[],
  options: ToolOptions,
  program = process.execPath,
): Promise<void> {
  const { code, log } = await startTool({ ...options, program, args }).exited;
  if (code === 0) return;
  options.signal?.throwIfAborted();
  throw createBuildError("building Corral's programs failed", log.join('\n'), {
    details: { log },
    remedies: ['read the output above', 'npm ci'],
  });
}
