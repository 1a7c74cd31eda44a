// Collects the inputs of an image from the Corral installation that contains this module: the files
// in docker/, the files that every node ships, and the compiled programs. A hash of these inputs is
// the image's tag.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ClusterError, builtinPrograms, systemErrorCode } from '@corral/kit';
import { shippedFiles, shippedUnits } from './shipped.js';
import { hasInstallation, madeOnRoot, programsOf } from './names.js';
import type { ImageTarget } from './names.js';
import { stagesFor } from './stages.js';

/** A file in an image or a build context. `path` has no leading slash. */
export type SourceFile = {
  readonly path: string;
  readonly bytes: Buffer;
  /** Permission bits. */
  readonly mode: number;
};

/** The scripts that bundle Corral's programs. */
export const bundlers = ['bundle', 'bundle-plugins', 'compile-program'].map(
  (name) => `tools/${name}.js`,
);

/**
 * Returns the nearest directory at or above `startDir` that contains docker/Dockerfile. It also
 * holds the compiled code. Throws ClusterError E_IMAGE_BUILD if there is none.
 */
export function installationFolder(from: string = import.meta.dirname): string {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'docker', 'Dockerfile'))) return folder;
    if (folder === dirname(folder)) {
      throw new ClusterError(
        'E_IMAGE_BUILD',
        'this installation cannot build images: docker/Dockerfile was ' +
          `not found in ${from} or its parent directories`,
        { remedies: ['install Corral again', 'corral image load FILE.tar'] },
      );
    }
  }
}

/** Returns the Dockerfile, reduced to the stages that `target` needs. */
export function dockerfileFor(target: ImageTarget, folder: string): string {
  return stagesFor(readFileSync(join(folder, 'docker', 'Dockerfile'), 'utf8'), target);
}

/** Returns the files of the build context, except for the programs and the Node binary. */
export function contextFiles(target: ImageTarget, folder: string): readonly SourceFile[] {
  const docker = join(folder, 'docker');
  if (target === 'node') {
    return [
      ...filesBelow(docker, 'node'),
      ...filesBelow(docker, 'setup-node'),
      ...shipped().map((file) => ({ ...file, path: `units/${file.path}` })),
      {
        path: 'program-names',
        bytes: Buffer.from(`${programsOf(target).join('\n')}\n`),
        mode: 0o644,
      },
    ];
  }
  if (target === 'cli') return [];
  if (target === 'cluster') return [...filesBelow(docker, 'cluster'), clusterEntry(folder)];
  // cloudinit is not a server, so its image has no health check.
  if (target === 'cloudinit') return entries(target);
  return [...filesBelow(docker, 'component'), ...entries(target)];
}

/**
 * Returns a 12-digit hex hash of the image's inputs. It does not depend on when or where the files
 * were written.
 */
export function contentHash(target: ImageTarget, folder: string): string {
  const hash = createHash('sha256');
  const add = (name: string, bytes: Buffer | string, mode = 0): void => {
    hash.update(`${name}\0${mode.toString(8)}\0${bytes.length}\0`).update(bytes);
  };
  add('node', `${process.version} ${process.arch}`);
  add('Dockerfile', dockerfileFor(target, folder));
  if (madeOnRoot(target)) add('packages.txt', readFileSync(join(folder, 'docker', 'packages.txt')));
  for (const { path, bytes, mode } of contextFiles(target, folder)) add(path, bytes, mode);
  for (const path of codeFiles(target, folder)) add(path, readFileSync(join(folder, path)));
  return hash.digest('hex').slice(0, 12);
}

/**
 * Whether this is the packaged `corral`, which ships prebuilt bundles, as opposed to a clone, which
 * has to build them.
 */
export function isPackage(folder: string): boolean {
  return !existsSync(join(folder, 'tools', 'bundle.js'));
}

/** Returns the paths of the code files that determine the content of an image. */
function codeFiles(target: ImageTarget, folder: string): readonly string[] {
  if (isPackage(folder)) {
    if (hasInstallation(target)) return compiledFiles(folder, 'dist');
    return compiledFiles(folder, 'dist/programs').filter((path) =>
      isOfPrograms(target, path.slice('dist/programs/'.length)),
    );
  }
  return [
    ...bundlers,
    'package-lock.json',
    ...packagesOf(target, folder).flatMap((name) => compiledFiles(folder, `packages/${name}/dist`)),
  ];
}

/** Whether `path`, relative to the directory of bundles, belongs to one of the programs of `target`. */
export function isOfPrograms(target: ImageTarget, path: string): boolean {
  return programsOf(target).some((name) => path === `${name}.mjs` || path.startsWith(`${name}/`));
}

/** Returns the sorted names of the workspace packages whose code is in the image of `target`. */
export function packagesOf(target: ImageTarget, folder: string): readonly string[] {
  const programs = programsOf(target);
  // An image with the installation needs all built-in programs, because `corral` starts them on
  // process nodes.
  const own = builtinPrograms.filter(
    ({ name }) => hasInstallation(target) || programs.includes(name),
  );
  const tools = hasInstallation(target) ? ['cli', 'dashboard'] : [];
  return withNeeds([...tools, ...own.map((one) => one.package)], folder);
}

/** Returns `packages` and the workspace packages that they depend on, sorted. */
function withNeeds(packages: readonly string[], folder: string): readonly string[] {
  const found = new Set(packages);
  // A Set iterator also visits the entries that are added during the loop.
  for (const name of found) {
    const manifest = readFileSync(join(folder, 'packages', name, 'package.json'), 'utf8');
    const { dependencies = {} } = JSON.parse(manifest) as { readonly dependencies?: object };
    for (const dependency of Object.keys(dependencies)) {
      const [, other] = /^@corral\/(.+)/.exec(dependency) ?? [];
      if (other !== undefined) found.add(other);
    }
  }
  return [...found].sort();
}

/**
 * Returns the Debian packages that `target` needs on top of a minimal system. The cli image needs
 * none, because the minimal shell and utilities are enough.
 */
export function debianPackages(target: ImageTarget, folder: string): readonly string[] {
  if (target !== 'node') return [];
  const text = readFileSync(join(folder, 'docker', 'packages.txt'), 'utf8');
  return text.split('\n').filter((line) => line !== '');
}

/** Lists the JavaScript files that tsc wrote. The store's bundle is skipped, because it is derived from them. */
function compiledFiles(folder: string, path: string): string[] {
  let entries;
  try {
    entries = readdirSync(join(folder, path), { withFileTypes: true });
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    const message = `Corral is not compiled: ${join(folder, path)} does not exist`;
    throw new ClusterError('E_IMAGE_BUILD', message, { remedies: ['npm run build'] });
  }
  return entries
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const below = `${path}/${entry.name}`;
      if (!entry.isDirectory()) return /\.[cm]?js$/.test(entry.name) ? [below] : [];
      return entry.name.startsWith('bundle') ? [] : compiledFiles(folder, below);
    });
}

function shipped(): readonly SourceFile[] {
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

/** Returns the entrypoint script of the cluster image, which runs a whole cluster in one container. */
function clusterEntry(folder: string): SourceFile {
  const main = isPackage(folder)
    ? 'dist/container.js'
    : 'packages/dashboard/dist/container-main.js';
  // Print a message first, because the program takes seconds to load.
  const told = 'Booting a three-member cluster; this takes a few seconds';
  const text = `#!/usr/bin/node\nconsole.log('${told}');\nimport('/opt/corral/${main}');\n`;
  return { path: 'entries/corral-cluster', bytes: Buffer.from(text), mode: 0o755 };
}

/**
 * Returns the scripts that start a component's programs. They are Node scripts because a component
 * image has no shell.
 */
function entries(target: ImageTarget): readonly SourceFile[] {
  return programsOf(target).map((program) => ({
    path: `entries/${program === 'etcd2' ? 'etcd' : program}`,
    bytes: Buffer.from(`#!/usr/bin/node\nimport('/usr/lib/corral/${program}.mjs');\n`),
    mode: 0o755,
  }));
}

/** Reads the files at or below `path`, in sorted order. The tree is expected to contain no symlinks. */
export function filesBelow(
  folder: string,
  path: string,
  wanted: (path: string) => boolean = () => true,
): SourceFile[] {
  const place = join(folder, path);
  const found = statSync(place);
  if (!found.isDirectory()) {
    if (!wanted(path)) return [];
    // Keep only the executable bit, as Git does, so that the result does not depend on the umask.
    const mode = (found.mode & 0o100) === 0 ? 0o644 : 0o755;
    return [{ path, bytes: readFileSync(place), mode }];
  }
  const names = readdirSync(place).sort();
  return names.flatMap((name) => filesBelow(folder, `${path}/${name}`, wanted));
}
