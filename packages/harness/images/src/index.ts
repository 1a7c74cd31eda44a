// The exports of the package: finds the images that match the current source tree, and builds
// those that are missing. Each image is tagged with a hash of its content.
import { ClusterError, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import type { Engine } from './engine/engine.js';
import {
  pullBaseImage,
  inspectBaseImage,
  requireBaseImage,
  requireNativeImage,
} from './base-image.js';
import type { BaseImage } from './base-image.js';
import { writeBuildContext } from './build-context.js';
import { listImageOutputs, openBundles, updateOutputs } from './programs.js';
import { findBuildProxy } from './build-proxy.js';
import type { BuildProxy } from './build-proxy.js';
import { buildOnEngine } from './engine-build.js';
import {
  baseLabel,
  contentLabel,
  defaultBaseImage,
  imageLabel,
  imageTargets,
  usesRootImage,
  repositoryName,
} from './names.js';
import type { ImageTarget } from './names.js';
import { needsRegistry } from './needs-registry.js';
import { readEngineInfo, usesContainerdStore } from './engine/engine-info.js';
import { isLinuxHost } from './engine/host-system.js';
import { readPortableNode } from './node-binary.js';
import type { NodeBinary } from './node-binary.js';
import {
  downloadNode,
  downloadReason,
  findNodePackage,
  otherNodeRemedies,
} from './node-download.js';
import type { DownloadedNode } from './node-download.js';
import { checkDiskSpace } from './disk-space.js';
import {
  findBootstrapper,
  installPackagesOnBase,
  buildRootImage,
  baseRootImageReference,
  requireKeyring,
  rootImageReference,
} from './root-image.js';
import { provideNodeLayer } from './node-layer.js';
import { contentHash, readDebianPackages, findInstallDir } from './sources.js';
import {
  inspectCurrentImage,
  inspectImage,
  measureImage,
  removeIfUntagged,
} from './local-images.js';
import type { Environment } from './tool.js';

export { connectEngine } from './engine/engine.js';
export type { Engine } from './engine/engine.js';
export { imageLabel, imageTargets } from './names.js';
export type { ImageTarget } from './names.js';
export { listImages, loadImage, removeImages } from './local-images.js';
export type { RemovedImage, StoredImage } from './local-images.js';

export type BuildStep = Step;

export type BuiltImage = {
  readonly target: ImageTarget;
  readonly reference: string;
  readonly id: string;
  readonly bytes: number;
  readonly cached: boolean;
};

export type BuildOptions = {
  /** The images to build. Defaults to all of them. */
  readonly targets?: readonly ImageTarget[];
  /** Whether a clone first rebuilds the images' programs from its sources. By default, they stay as they are. */
  readonly updatesPrograms?: boolean;
  /**
   * The environment of the build tools (PATH, TMPDIR, http_proxy), which otherwise inherit
   * `process.env`. A build on a base image takes its proxy variables and DOCKER_CONFIG only from here.
   */
  readonly environment?: Environment;
  /** Where to search for tools besides PATH. Defaults to the system's bin directories. */
  readonly systemFolders?: readonly string[];
  /** The URL of a Debian mirror. Defaults to the official one. */
  readonly mirror?: string | undefined;
  /** The keyring that verifies the mirror. Defaults to that of the package debian-archive-keyring. */
  readonly keyring?: string | undefined;
  /** An image with Node and apt to build on, instead of bootstrapping Debian on the host. */
  readonly base?: string | undefined;
  /**
   * Whether to pull the base image (`base`, or node:26-trixie-slim) from a registry. If true, it
   * is always pulled. If false, no image is pulled. If unset, it is pulled only when it is
   * missing, and the host is a Mac or has no tool to bootstrap Debian.
   */
  readonly pull?: boolean | undefined;
  /** Whether to tag each image `latest`, even if it exists already. Defaults to true. */
  readonly setsLatest?: boolean | undefined;
  readonly onStep?: (step: BuildStep) => void;
  /** Called with each line of output from a tool or a build step. */
  readonly onLine?: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
};

type BuildState = {
  readonly engine: Engine;
  readonly installDir: string;
  readonly options: BuildOptions;
  readonly base: BaseImage | undefined;
  /**
   * The proxy settings of the build. `undefined` without a base image, because no step of the Dockerfile then
   * needs the network.
   */
  readonly proxy: BuildProxy | undefined;
  /** The host's Node binary, or `undefined` if it cannot be copied into an image. */
  readonly hostNode: NodeBinary | undefined;
  /**
   * The Node binary that was downloaded in place of the host's. The first image that needs it sets this
   * field, and later images reuse it.
   */
  downloadedNode?: DownloadedNode;
};

/** Returns `corral/node:HASH`, where HASH is the content hash of the current source tree. */
export function nodeImageReference(): string {
  return imageReference('node');
}

export function imageReference(target: ImageTarget): string {
  return `${repositoryName(target)}:${contentHash(target, findInstallDir())}`;
}

/** Returns `nodeImageReference()`, or `undefined` if the Docker daemon lacks that image. */
export async function findNodeImage(engine: Engine): Promise<string | undefined> {
  const hash = contentHash('node', findInstallDir());
  const existing = await inspectCurrentImage(engine, 'node', hash);
  return existing === undefined ? undefined : `${repositoryName('node')}:${hash}`;
}

/**
 * Builds the requested images that do not exist yet. Throws ClusterError E_IMAGE_BUILD, E_DISK_LOW
 * or, if the base image is absent, E_IMAGE_MISSING.
 */
export async function buildImages(
  engine: Engine,
  options: BuildOptions = {},
): Promise<readonly BuiltImage[]> {
  const { targets = imageTargets, signal } = options;
  const installDir = findInstallDir();
  if (options.updatesPrograms === true) {
    // Reject a missing base image first, because the programs may take a while.
    if (options.base !== undefined && options.pull !== true)
      await requireBaseImage(engine, options.base);
    await updateOutputs(targets.flatMap(listImageOutputs), options);
  }
  const hostNode = isLinuxHost() ? await readPortableNode(process.execPath, options) : undefined;
  const base = await prepareBaseImage(engine, installDir, options, hostNode !== undefined);
  const proxy = base === undefined ? undefined : await prepareProxy(engine, options);
  const state: BuildState = { engine, installDir, options, base, proxy, hostNode };
  const images: BuiltImage[] = [];
  try {
    for (const target of targets) {
      signal?.throwIfAborted();
      images.push(await buildImage(state, target));
    }
  } finally {
    state.downloadedNode?.[Symbol.dispose]();
  }
  return images;
}

/** Pulls the base image if necessary. Returns `undefined` if the build uses none. */
async function prepareBaseImage(
  engine: Engine,
  installDir: string,
  options: BuildOptions,
  hasPortableNode: boolean,
): Promise<BaseImage | undefined> {
  const { targets = imageTargets, base: name = defaultBaseImage } = options;
  const pull = (text: string): Promise<void> =>
    runStep(options, 'pull', text, () => pullBaseImage(engine, name, options));
  if (options.mirror !== undefined && !isLinuxHost()) {
    throw new ClusterError(
      'E_IMAGE_BUILD',
      "--mirror works only on Linux: here, packages come from the base image's apt sources",
      {
        remedies: ['corral image build --base IMAGE  # an image whose apt sources name the mirror'],
      },
    );
  }
  if (options.pull === true) await pull(name);
  if (options.pull === true || options.base !== undefined) return inspectBaseImage(engine, name);

  const mayPull = options.pull === undefined;
  if (!mayPull && isLinuxHost()) return undefined;
  if (!(await needsRegistry(engine, targets, installDir, { ...options, hasPortableNode })))
    return undefined;
  if ((await inspectImage(engine, name)) !== undefined) {
    await requireNativeImage(engine, name);
  } else if (mayPull) {
    const reason = isLinuxHost()
      ? 'this machine has no tool to bootstrap Debian'
      : 'images need a Node for Linux';
    await pull(`${name}, because ${reason} (--no-pull prevents the download)`);
  }
  return inspectBaseImage(engine, name);
}

/** Reports the names of the proxy variables as a step, along with the settings that were ignored. */
async function prepareProxy(engine: Engine, options: BuildOptions): Promise<BuildProxy> {
  const proxy = await findBuildProxy(engine, options.environment);
  const names = Object.keys(proxy.variables).filter((name) => name === name.toLowerCase());
  const text = [names.join(', '), ...proxy.notes].filter((part) => part !== '').join(' · ');
  if (text !== '') await runStep(options, 'proxy', text, () => Promise.resolve());
  return proxy;
}

async function buildImage(state: BuildState, target: ImageTarget): Promise<BuiltImage> {
  const { engine, installDir, options, base, proxy } = state;
  const { environment, signal, onLine, setsLatest = true } = options;
  const hash = contentHash(target, installDir);
  const reference = `${repositoryName(target)}:${hash}`;
  const baseName = base?.name ?? 'debian';
  const existing = await inspectCurrentImage(engine, target, hash);
  if (existing !== undefined && (base === undefined || existing.labels[baseLabel] === baseName)) {
    if (setsLatest)
      await engine.docker.getImage(reference).tag({ repo: repositoryName(target), tag: 'latest' });
    return {
      target,
      reference,
      id: existing.id,
      bytes: await measureImage(engine, existing),
      cached: true,
    };
  }
  // Check the prerequisites first, so that a build that cannot succeed creates nothing.
  const root = usesRootImage(target) ? await planRootImage(state, target) : undefined;
  const buildsRoot = root?.create !== undefined;
  await checkDiskSpace(engine, { buildsRoot });
  if (buildsRoot && base === undefined) requireKeyring(options.keyring);
  const binary = base === undefined ? await provideNode(state, target) : undefined;
  const node = state.downloadedNode?.libraries === undefined ? undefined : binary?.path;
  using bundles = await openBundles(target, { installDir, node, environment, signal });
  await root?.create?.();
  await runStep(options, `image ${target}`, reference, async () => {
    // A downloaded Node has a new mtime each time, so no later build could use its layer.
    const nodeLayer =
      binary !== undefined &&
      binary === state.hostNode &&
      usesContainerdStore(await readEngineInfo(engine))
        ? await provideNodeLayer(engine, root?.reference, binary, { signal, onLine })
        : undefined;
    await buildOnEngine(engine, {
      target,
      tags: setsLatest ? [reference, `${repositoryName(target)}:latest`] : [reference],
      labels: { [imageLabel]: target, [contentLabel]: hash, [baseLabel]: baseName },
      baseImages: {
        ...(base === undefined ? {} : { BASE: base.name }),
        ...(root === undefined ? {} : { ROOT: root.reference }),
        ...(nodeLayer === undefined ? {} : { [root === undefined ? 'BASE' : 'ROOT']: nodeLayer }),
      },
      proxy,
      async writeContext(pack) {
        const context = {
          target,
          installDir,
          bundlesDir: bundles.dir,
          binary: nodeLayer === undefined ? binary : undefined,
          base,
        };
        // The programs are read before this call returns, so the check below covers them.
        const written = writeBuildContext(pack, context);
        if (contentHash(target, installDir) === hash) return written;
        written.catch(() => undefined);
        const message = `Corral was rebuilt during the build of the ${target} image`;
        throw new ClusterError('E_IMAGE_BUILD', message, { remedies: ['corral image build'] });
      },
      signal,
      onLine,
    });
  });
  // Remove the previous image if it has no tag left. The rebuild on a different base has moved its tag to the
  // new image.
  if (existing !== undefined) await removeIfUntagged(engine, existing.id);
  const { Id: id, Size: bytes } = await engine.docker.getImage(reference).inspect();
  return { target, reference, id, bytes: await measureImage(engine, { id, bytes }), cached: false };
}

/**
 * Returns the Node binary to copy into an image that has no base image. This is the host's Node if it can run
 * in an image, and otherwise a downloaded Node.
 */
async function provideNode(state: BuildState, target: ImageTarget): Promise<NodeBinary> {
  const { hostNode, options } = state;
  if (hostNode !== undefined) return hostNode;
  const nodePackage = findNodePackage();
  const text = `Node ${nodePackage.version} from npm, because ${downloadReason}`;
  state.downloadedNode ??= await runStep(options, 'download', text, () =>
    downloadNode(nodePackage, options),
  );
  const { path, libraries } = state.downloadedNode;
  // Images that are built on the Debian root image already have Node's shared libraries. The other images
  // need copies from the host.
  if (libraries !== undefined || usesRootImage(target)) return { path, libraries: libraries ?? [] };
  throw new ClusterError(
    'E_IMAGE_BUILD',
    `cannot build the ${target} image: ${downloadReason}, and this machine cannot provide the ` +
      'libraries of a standard Node build, because it cannot run one or has no ldd',
    { remedies: [...otherNodeRemedies] },
  );
}

/**
 * Plans the root image, the Debian system that `target` is built on. `create` is `undefined` if the
 * image already exists.
 */
async function planRootImage(
  { engine, installDir, options, base, proxy }: BuildState,
  target: ImageTarget,
): Promise<{
  readonly reference: string;
  readonly create: (() => Promise<void>) | undefined;
}> {
  const { environment, mirror, keyring, signal, onLine } = options;
  const packages = readDebianPackages(target, installDir);
  if (base !== undefined && packages.length === 0)
    return { reference: base.name, create: undefined };
  const description =
    packages.length === 0
      ? 'a minimal system'
      : `${packages.length} packages and their dependencies`;
  const reference =
    base === undefined
      ? rootImageReference({ packages, mirror })
      : baseRootImageReference(packages, base);
  if ((await inspectImage(engine, reference)) !== undefined)
    return { reference, create: undefined };
  const toolOptions = { environment, keyring, signal, onLine };
  if (base !== undefined) {
    const create = (): Promise<void> =>
      installPackagesOnBase(engine, { packages, base, reference }, { ...toolOptions, proxy });
    return { reference, create: () => runStep(options, 'packages', description, create) };
  }
  const bootstrapper = findBootstrapper(environment, undefined, options.systemFolders);
  const create = (): Promise<void> =>
    buildRootImage(engine, { packages, mirror }, bootstrapper, toolOptions);
  return {
    reference,
    create: () => runStep(options, `debian`, `${description}, with ${bootstrapper.name}`, create),
  };
}

async function runStep<T>(
  { onStep }: BuildOptions,
  name: string,
  text: string,
  action: () => Promise<T>,
): Promise<T> {
  const startTime = systemClock.now();
  onStep?.({ kind: 'step', name, state: 'started' });
  const result = await action();
  onStep?.({
    kind: 'step',
    name,
    state: 'done',
    ms: Math.round(systemClock.now() - startTime),
    text,
  });
  return result;
}
export { isRootless, readEngineInfo, runsInVm } from './engine/engine-info.js';
export type { EngineInfo } from './engine/engine-info.js';
export { isLinuxHost, processRuntimeAdvice } from './engine/host-system.js';
export { shortenImageReference } from './engine/image-reference.js';
export { requestEngine } from './engine/request.js';
