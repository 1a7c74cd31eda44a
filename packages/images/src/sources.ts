// What images are made of: the files of docker/, the texts that every node ships, and the compiled
// programs, found in the installation that this module is part of. Their content names the image.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ClusterError, builtinPrograms, systemErrorCode } from '@corral/kit';
import { shippedFiles, shippedUnits } from './shipped.js';
import { hasInstallation, madeOnRoot, programsOf } from './names.js';
import type { ImageTarget } from './names.js';
import { stagesFor } from './stages.js';

/** A file of an image or a build context; its path has no slash in front. */
export type SourceFile = {
  readonly path: string;
  readonly bytes: Buffer;
  /** Permission bits. */
  readonly mode: number;
};

/** What makes files of our programs. */
export const bundlers = ['bundle', 'bundle-plugins', 'compile-program'].map(
  (name) => `tools/${name}.js`,
);

/** The folder that holds docker/, and compiled code. Throws ClusterError E_IMAGE_BUILD. */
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

/** The Dockerfile, down to what `target` needs. */
export function dockerfileFor(target: ImageTarget, folder: string): string {
  return stagesFor(readFileSync(join(folder, 'docker', 'Dockerfile'), 'utf8'), target);
}

/** Everything of the build context but programs and the Node binary. */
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
  // It is no server, and so has no health check.
  if (target === 'cloudinit') return entries(target);
  return [...filesBelow(docker, 'component'), ...entries(target)];
}

/** Twelve hex digits: the same for the same content, whenever and wherever it was written. */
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

/** The package `corral` brings its programs as images take them; a clone makes them. */
export function isPackage(folder: string): boolean {
  return !existsSync(join(folder, 'tools', 'bundle.js'));
}

/** The code that an image of `target` is made of. */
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

/** Whether a path in a directory of bundles belongs to a program of `target`. */
export function isOfPrograms(target: ImageTarget, path: string): boolean {
  return programsOf(target).some((name) => path === `${name}.mjs` || path.startsWith(`${name}/`));
}

/** The packages of a clone whose code is in an image of `target`; sorted. */
export function packagesOf(target: ImageTarget, folder: string): readonly string[] {
  const programs = programsOf(target);
  // `corral` starts our programs on process nodes.
  const own = builtinPrograms.filter(
    ({ name }) => hasInstallation(target) || programs.includes(name),
  );
  const tools = hasInstallation(target) ? ['cli', 'dashboard'] : [];
  return withNeeds([...tools, ...own.map((one) => one.package)], folder);
}

/** Also the packages of ours that these depend on; sorted. */
function withNeeds(packages: readonly string[], folder: string): readonly string[] {
  const found = new Set(packages);
  // What is added meanwhile is visited, too.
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

/** The Debian packages that `target` needs beyond a minimal system, whose shell and utilities are enough for the cli. */
export function debianPackages(target: ImageTarget, folder: string): readonly string[] {
  if (target !== 'node') return [];
  const text = readFileSync(join(folder, 'docker', 'packages.txt'), 'utf8');
  return text.split('\n').filter((line) => line !== '');
}

/** What tsc wrote, without the store's own bundle, which is made of the rest. */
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

/** Starts the first process of a cluster in one container. */
function clusterEntry(folder: string): SourceFile {
  const main = isPackage(folder)
    ? 'dist/container.js'
    : 'packages/dashboard/dist/container-main.js';
  // The program itself takes seconds to load.
  const told = 'Booting a three-member cluster; this takes a few seconds';
  const text = `#!/usr/bin/node\nconsole.log('${told}');\nimport('/opt/corral/${main}');\n`;
  return { path: 'entries/corral-cluster', bytes: Buffer.from(text), mode: 0o755 };
}

/** They start a component; there is no shell in its image. */
function entries(target: ImageTarget): readonly SourceFile[] {
  return programsOf(target).map((program) => ({
    path: `entries/${program === 'etcd2' ? 'etcd' : program}`,
    bytes: Buffer.from(`#!/usr/bin/node\nimport('/usr/lib/corral/${program}.mjs');\n`),
    mode: 0o755,
  }));
}

/** The files at or below `path`, sorted; links are not followed and there are none. */
export function filesBelow(
  folder: string,
  path: string,
  wanted: (path: string) => boolean = () => true,
): SourceFile[] {
  const place = join(folder, path);
  const found = statSync(place);
  if (!found.isDirectory()) {
    if (!wanted(path)) return [];
    // Only what Git keeps of a mode, so that a umask changes nothing.
    const mode = (found.mode & 0o100) === 0 ? 0o644 : 0o755;
    return [{ path, bytes: readFileSync(place), mode }];
  }
  const names = readdirSync(place).sort();
  return names.flatMap((name) => filesBelow(folder, `${path}/${name}`, wanted));
}
