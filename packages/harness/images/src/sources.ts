// Collects the inputs of an image from the Corral installation that contains this module: the files
// in docker/, the files that every node ships, and the programs in dist/. A hash of these inputs is
// the image's tag.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ClusterError, systemErrorCode } from '@corral/kit';
import { shippedFiles, shippedUnits } from './shipped.js';
import {
  defaultBaseImage,
  includesInstallation,
  usesRootImage,
  listImagePrograms,
} from './names.js';
import type { ImageTarget } from './names.js';
import { isLinuxHost } from './engine/host-system.js';
import { pruneStages } from './dockerfile-stages.js';

/** A file in an image or a build context. `path` has no leading slash. */
export type SourceFile = {
  readonly path: string;
  readonly bytes: Buffer;
  readonly mode: number;
};

/**
 * Finds the nearest directory at or above `startDir` that contains docker/Dockerfile. Throws
 * ClusterError E_IMAGE_BUILD if there is none.
 */
export function findInstallDir(startDir: string = import.meta.dirname): string {
  for (let dir = startDir; ; dir = dirname(dir)) {
    if (existsSync(join(dir, 'docker', 'Dockerfile'))) return dir;
    if (dir === dirname(dir)) {
      throw new ClusterError(
        'E_IMAGE_BUILD',
        'this installation cannot build images: docker/Dockerfile was ' +
          `not found in ${startDir} or its parent directories`,
        { remedies: ['install Corral again', 'corral image load FILE.tar'] },
      );
    }
  }
}

export function readDockerfile(target: ImageTarget, installDir: string): string {
  return pruneStages(readFileSync(join(installDir, 'docker', 'Dockerfile'), 'utf8'), target);
}

/**
 * Returns the files of the build context of `target`, except the Dockerfile, the programs and the Node
 * binary.
 */
export function readContextFiles(target: ImageTarget, installDir: string): readonly SourceFile[] {
  const dockerDir = join(installDir, 'docker');
  if (target === 'node') {
    return [
      ...readFilesRecursively(dockerDir, 'node'),
      ...readFilesRecursively(dockerDir, 'setup-node'),
      ...shippedSourceFiles().map((file) => ({ ...file, path: `units/${file.path}` })),
      {
        path: 'program-names',
        bytes: Buffer.from(`${listImagePrograms(target).join('\n')}\n`),
        mode: 0o644,
      },
    ];
  }
  if (target === 'cli') return [];
  if (target === 'cluster')
    return [...readFilesRecursively(dockerDir, 'cluster'), clusterEntrypoint()];
  // cloudinit is not a server, so its image has no health check.
  if (target === 'cloudinit') return componentEntrypoints(target);
  return [...readFilesRecursively(dockerDir, 'component'), ...componentEntrypoints(target)];
}

/**
 * Hashes the inputs of an image into the 12 hex digits of its tag. The hash does not depend on when or where
 * the files were written.
 */
export function contentHash(target: ImageTarget, installDir: string): string {
  const hash = createHash('sha256');
  const add = (name: string, bytes: Buffer | string, mode = 0): void => {
    hash.update(`${name}\0${mode.toString(8)}\0${bytes.length}\0`).update(bytes);
  };
  add('node', `${isLinuxHost() ? process.version : defaultBaseImage} ${process.arch}`);
  add('Dockerfile', readDockerfile(target, installDir));
  if (usesRootImage(target))
    add('packages.txt', readFileSync(join(installDir, 'docker', 'packages.txt')));
  for (const { path, bytes, mode } of readContextFiles(target, installDir)) add(path, bytes, mode);
  for (const path of listCodeFiles(target, installDir))
    add(path, readFileSync(join(installDir, path)));
  return hash.digest('hex').slice(0, 12);
}

function listCodeFiles(target: ImageTarget, installDir: string): readonly string[] {
  if (includesInstallation(target)) return listCompiledFiles(installDir, 'dist');
  return listCompiledFiles(installDir, 'dist/programs').filter((path) =>
    isProgramFile(target, path.slice('dist/programs/'.length)),
  );
}

/**
 * Whether a bundled file belongs to one of the programs in the image `target`. `path` is relative to the
 * directory of the bundles.
 */
export function isProgramFile(target: ImageTarget, path: string): boolean {
  // Exclude the code caches that programs write at run time, because running a program must not change the
  // image. Hidden files are those that a build is still writing.
  if (/\/(local-cache)?\./.test(path)) return false;
  return listImagePrograms(target).some(
    (name) => path === `${name}.mjs` || path.startsWith(`${name}/`),
  );
}

/** Returns the packages that `target` needs on top of a minimal Debian. */
export function readDebianPackages(target: ImageTarget, installDir: string): readonly string[] {
  if (target !== 'node') return [];
  const text = readFileSync(join(installDir, 'docker', 'packages.txt'), 'utf8');
  return text.split('\n').filter((line) => line !== '');
}

/** Lists the JavaScript files under `path`. */
function listCompiledFiles(installDir: string, path: string): string[] {
  let entries;
  try {
    entries = readdirSync(join(installDir, path), { withFileTypes: true });
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    const message = `Corral is not built: ${join(installDir, path)} does not exist`;
    throw new ClusterError('E_IMAGE_BUILD', message, { remedies: ['npm run package'] });
  }
  return entries
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const entryPath = `${path}/${entry.name}`;
      if (!entry.isDirectory()) return /\.[cm]?js$/.test(entry.name) ? [entryPath] : [];
      return listCompiledFiles(installDir, entryPath);
    });
}

function shippedSourceFiles(): readonly SourceFile[] {
  const units = Object.entries(shippedUnits).map(
    ([name, text]) => [`usr/lib/systemd/system/${name}`, text] as const,
  );
  const files = Object.entries(shippedFiles).map(
    ([path, text]) => [path.replace(/^\//, ''), text] as const,
  );
  return [...units, ...files].map(([path, text]) => ({
    path,
    bytes: Buffer.from(text),
    mode: 0o644,
  }));
}

function clusterEntrypoint(): SourceFile {
  const main = 'dist/programs/corral/container.cjs';
  // Print a banner first, because the main program takes seconds to load.
  const banner = 'Booting a three-member cluster; this takes a few seconds';
  const text = `#!/usr/bin/node\nconsole.log('${banner}');\nimport('/opt/corral/${main}');\n`;
  return { path: 'entries/corral-cluster', bytes: Buffer.from(text), mode: 0o755 };
}

/**
 * Returns an entrypoint for each program in the image. The entrypoints are Node scripts, because a component
 * image has no shell.
 */
function componentEntrypoints(target: ImageTarget): readonly SourceFile[] {
  return listImagePrograms(target).map((program) => ({
    path: `entries/${program === 'etcd2' ? 'etcd' : program}`,
    bytes: Buffer.from(`#!/usr/bin/node\nimport('/usr/lib/corral/${program}.mjs');\n`),
    mode: 0o755,
  }));
}

/** Reads the file at `path`, or all files below it, in sorted order. Symlinks are followed. */
export function readFilesRecursively(
  rootDir: string,
  path: string,
  filter: (path: string) => boolean = () => true,
): SourceFile[] {
  const fullPath = join(rootDir, path);
  const stats = statSync(fullPath);
  if (!stats.isDirectory()) {
    if (!filter(path)) return [];
    // Keep only the executable bit, as Git does, so that the result does not depend on the umask.
    const mode = (stats.mode & 0o100) === 0 ? 0o644 : 0o755;
    return [{ path, bytes: readFileSync(fullPath), mode }];
  }
  // macOS's Finder writes .DS_Store into the directories that it shows.
  const names = readdirSync(fullPath)
    .filter((name) => name !== '.DS_Store')
    .sort();
  return names.flatMap((name) => readFilesRecursively(rootDir, `${path}/${name}`, filter));
}
