// The public API of the package. Images are tagged with a hash of their content, so this module can
// find the images of the current source tree and build those that are missing.
import { systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import type { Engine } from './engine/engine.js';
import { pullBase, readBase } from './base.js';
import type { Base } from './base.js';
import { bundlePrograms, writeContext } from './context.js';
import type { Bundles } from './context.js';
import { buildOnEngine } from './engine-build.js';
import {
  baseLabel,
  contentLabel,
  defaultBase,
  imageLabel,
  imageTargets,
  madeOnRoot,
  programsOf,
  repositoryOf,
} from './names.js';
import type { ImageTarget } from './names.js';
import { lacksMaker } from './lacks-maker.js';
import { readNodeBinary } from './node-binary.js';
import { checkRoom } from './room.js';
import {
  chooseMaker,
  installOnBase,
  makeRootImage,
  rootOnBaseReference,
  rootReference,
} from './root-system.js';
import { contentHash, debianPackages, installationFolder } from './sources.js';
import { inspectCurrent, inspectImage, removeNameless } from './stored.js';
import type { Environment } from './tool.js';

export { connectEngine } from './engine/engine.js';
export type { Engine } from './engine/engine.js';
export { imageLabel, imageTargets } from './names.js';
export type { ImageTarget } from './names.js';
export { listImages, loadImage, removeImages } from './stored.js';
export type { LoadedImage, RemovedImage, StoredImage } from './stored.js';

export type BuildStep = Step;

export type BuiltImage = {
  readonly target: ImageTarget;
  readonly reference: string;
  readonly id: string;
  readonly bytes: number;
  /** Whether the image already existed and was not rebuilt. */
  readonly cached: boolean;
};

export type BuildOptions = {
  /** The images to build. Defaults to all of them. */
  readonly targets?: readonly ImageTarget[];
  /** The environment of the build tools (PATH, TMPDIR, http_proxy). Defaults to `process.env`. */
  readonly environment?: Environment;
  /** Directories to search for tools in addition to PATH. Defaults to the system's bin directories. */
  readonly systemFolders?: readonly string[];
  /** The URL of a Debian mirror. Defaults to the official one. */
  readonly mirror?: string | undefined;
  /** An image with Node and apt to build on, instead of bootstrapping Debian on the host. */
  readonly base?: string | undefined;
  /**
   * If true, the base image is pulled first (node:24-bookworm-slim unless `base` is set). If false,
   * no registry is contacted. By default, a registry is used only if the host has no tool to
   * bootstrap Debian.
   */
  readonly pull?: boolean | undefined;
  readonly onStep?: (step: BuildStep) => void;
  /** Called with each line of output from a tool or a build step. */
  readonly onLine?: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
};

type Builder = {
  readonly engine: Engine;
  readonly folder: string;
  readonly options: BuildOptions;
  readonly base: Base | undefined;
};

/**
 * Returns the reference of the node image for the current source tree: `corral/node:` followed by
 * the 12-digit content hash.
 */
export function nodeImageReference(): string {
  return imageReference('node');
}

export function imageReference(target: ImageTarget): string {
  return `${repositoryOf(target)}:${contentHash(target, installationFolder())}`;
}

/**
 * Returns the reference of the node image for the current source tree, or `undefined` if the Docker
 * daemon does not have it.
 */
export async function findNodeImage(engine: Engine): Promise<string | undefined> {
  const content = contentHash('node', installationFolder());
  const there = await inspectCurrent(engine, 'node', content);
  return there === undefined ? undefined : `${repositoryOf('node')}:${content}`;
}

/**
 * Builds the requested images that do not exist yet. Throws ClusterError E_IMAGE_BUILD, E_DISK_LOW,
 * or E_IMAGE_MISSING for a missing base image.
 */
export async function buildImages(
  engine: Engine,
  options: BuildOptions = {},
): Promise<readonly BuiltImage[]> {
  const { targets = imageTargets, signal } = options;
  const folder = installationFolder();
  const isForced = options.pull === true;
  const mayPull = options.base === undefined && options.pull === undefined;
  const needsBase = mayPull && (await lacksMaker(engine, targets, folder, options));
  const name = options.base ?? (isForced || needsBase ? defaultBase : undefined);
  if (name !== undefined && (isForced || needsBase)) {
    const isThere = !isForced && (await inspectImage(engine, name)) !== undefined;
    const why = isForced
      ? ''
      : ', because this machine has no tool to bootstrap Debian (--no-pull prevents the download)';
    if (!isThere) {
      await inStep(options, 'pull', `${name}${why}`, () => pullBase(engine, name, options));
    }
  }
  const base = name === undefined ? undefined : await readBase(engine, name);
  const builder: Builder = { engine, folder, options, base };
  const built: BuiltImage[] = [];
  for (const target of targets) {
    signal?.throwIfAborted();
    built.push(await buildOne(builder, target));
  }
  return built;
}

async function buildOne(builder: Builder, target: ImageTarget): Promise<BuiltImage> {
  const { engine, folder, options, base } = builder;
  const { environment, signal } = options;
  const hash = contentHash(target, folder);
  const reference = `${repositoryOf(target)}:${hash}`;
  const from = base?.name ?? 'debian';
  const there = await inspectCurrent(engine, target, hash);
  if (there !== undefined && (base === undefined || there.labels[baseLabel] === from)) {
    await engine.docker.getImage(reference).tag({ repo: repositoryOf(target), tag: 'latest' });
    return { target, reference, id: there.id, bytes: there.bytes, cached: true };
  }
  // Check the prerequisites first, so that a build that cannot succeed creates nothing.
  const binary = base === undefined ? await readNodeBinary() : undefined;
  const root = madeOnRoot(target) ? await rootFor(builder, target) : undefined;
  await checkRoom(engine, { makesRoot: root?.make !== undefined });
  const programs = programsOf(target);
  const bundle = (): Promise<Bundles> => bundlePrograms(programs, { folder, environment, signal });
  using bundles =
    programs.length === 0
      ? undefined
      : await inStep(options, 'programs', programs.join(', '), bundle);
  await root?.make?.();
  await inStep(options, `image ${target}`, reference, () =>
    buildOnEngine(engine, {
      target,
      tags: [reference, `${repositoryOf(target)}:latest`],
      labels: { [imageLabel]: target, [contentLabel]: hash, [baseLabel]: from },
      buildArguments: {
        ...(base === undefined ? {} : { BASE: base.name }),
        ...(root === undefined ? {} : { ROOT: root.reference }),
      },
      writeContext: (pack) =>
        writeContext(pack, { target, folder, bundles: bundles?.folder, binary, base }),
      signal,
      onLine: options.onLine,
    }),
  );
  // The image was rebuilt on a different base under the same tag, which left the previous image
  // untagged.
  if (there !== undefined) await removeNameless(engine, there.id);
  const image = await engine.docker.getImage(reference).inspect();
  return { target, reference, id: image.Id, bytes: image.Size, cached: false };
}

/**
 * Returns the reference of the root image (the Debian system) that `target` is built on. `create`
 * builds that image, and is `undefined` if it already exists.
 */
async function rootFor(
  { engine, folder, options, base }: Builder,
  target: ImageTarget,
): Promise<{
  readonly reference: string;
  readonly make: (() => Promise<void>) | undefined;
}> {
  const { environment, mirror, signal, onLine } = options;
  const packages = debianPackages(target, folder);
  if (base !== undefined && packages.length === 0) return { reference: base.name, make: undefined };
  const text =
    packages.length === 0
      ? 'a minimal system'
      : `${packages.length} packages and their dependencies`;
  const reference =
    base === undefined ? rootReference({ packages, mirror }) : rootOnBaseReference(packages, base);
  if ((await inspectImage(engine, reference)) !== undefined) return { reference, make: undefined };
  const how = { environment, signal, onLine };
  if (base !== undefined) {
    const make = (): Promise<void> => installOnBase(engine, { packages, base, reference }, how);
    return { reference, make: () => inStep(options, 'packages', text, make) };
  }
  const maker = chooseMaker(environment, undefined, options.systemFolders);
  const make = (): Promise<void> => makeRootImage(engine, { packages, mirror }, maker, how);
  return { reference, make: () => inStep(options, `debian`, `${text}, with ${maker.name}`, make) };
}

async function inStep<T>(
  { onStep }: BuildOptions,
  name: string,
  text: string,
  work: () => Promise<T>,
): Promise<T> {
  const begun = systemClock.now();
  onStep?.({ kind: 'step', name, state: 'started' });
  const result = await work();
  onStep?.({ kind: 'step', name, state: 'done', ms: Math.round(systemClock.now() - begun), text });
  return result;
}
