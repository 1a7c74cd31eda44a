// Builds and pulls the images of a Compose project on the host, and reads what the translation needs from them.
import { isDeepStrictEqual } from 'node:util';
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { systemClock } from '@corral/kit';
import type { UpOptions } from '../../model/planner/up-options.js';
import { inspectHostImage, missingImageError } from '../../nodes/docker/images/host-images.js';
import { readBuildInputs } from './build-inputs.js';
import type { ComposeCli } from './compose-cli.js';
import type { ComposeConfig } from './config.js';
import { planImageSources } from './image-sources.js';
import type { ImageSource, ImageSources } from './image-sources.js';

export type ServiceImage = {
  readonly name: string;
  /** The tag by which nodes find the image. Absent if a dry run has not provided it. */
  readonly tag?: string | undefined;
  /** Lacks the labels, which may differ between builds of the same files. */
  readonly config: {
    readonly Entrypoint?: readonly string[] | string | null | undefined;
    readonly Cmd?: readonly string[] | null;
    readonly Volumes?: object | null;
    readonly ExposedPorts?: object | null;
  };
  readonly layers: readonly string[];
};

export type ImageOptions = Pick<UpOptions, 'onProgress' | 'pull'> & {
  readonly dryRun?: boolean | undefined;
};

type Host = ImageOptions & {
  readonly engine: Engine;
  readonly cli: Pick<ComposeCli, 'provideImages'>;
};

/** The output of a build may contain its arguments, so only these parts of it count as progress. */
const progressPattern = /Step \d+\/\d+|\[[\w .-]*\d+\/\d+\]|[\d.]+[kMG]B(\/[\d.]+[kMG]B)?$/;

/** Returns the image of each service, by the service's name. Throws ClusterError. */
export async function provideImages(
  config: ComposeConfig,
  host: Host,
): Promise<ReadonlyMap<string, ServiceImage>> {
  const { dryRun = false, pull = true } = host;
  const { byService, pulls, builds } = planImageSources(config);
  const pulled = new Set<string>();
  // The pulls come first, because a build may use a pulled image.
  for (const source of pull ? pulls : []) {
    if (!source.isForced && (await inspect(source, host)) !== undefined) continue;
    pulled.add(source.image);
    if (!dryRun) await runStep('pull', [source], host, (run) => run([source]));
  }
  if (!dryRun && builds.length > 0)
    await runStep('build', builds, host, (run) => buildInOrder(config, builds, host, run));
  const images = new Map<string, ServiceImage>();
  for (const [service, source] of byService) {
    const { image: name, platform } = source;
    const info = await inspect(source, host);
    const isExpected = dryRun && (source.isBuilt || pulled.has(name));
    if (info === undefined && !isExpected) throw missingImageError(host.engine, name, platform);
    images.set(
      service,
      info === undefined
        ? { name, config: {}, layers: [] }
        : { name, tag: await provideTag(name, info, host), ...readContent(info) },
    );
  }
  return images;
}

/** Builds every time, so that a check never runs outdated code. Each image is built once, after those that it uses. */
async function buildInOrder(
  config: ComposeConfig,
  builds: ImageSources['builds'],
  host: Host,
  build: (sources: readonly ImageSource[]) => Promise<void>,
): Promise<void> {
  let pending = builds.map((source) => ({ source, mayUse: readBuildInputs(config, source) }));
  while (pending.length > 0) {
    const sources = pending.map(({ source }) => source);
    const ready = pending.filter(({ mayUse }) => !sources.some(mayUse));
    if (ready.length === 0) return buildUntilStable(sources, host, build);
    await build(ready.map(({ source }) => source));
    pending = pending.filter((entry) => !ready.includes(entry));
  }
}

/** Serves builds whose order is unknown, such as two with remote contexts. Repeats them while an image changes. */
async function buildUntilStable(
  builds: ImageSources['builds'],
  host: Host,
  build: (sources: readonly ImageSource[]) => Promise<void>,
): Promise<void> {
  const readAll = (): Promise<readonly unknown[]> =>
    Promise.all(
      builds.map(async (source) => {
        const info = await inspect(source, host);
        return info && readContent(info);
      }),
    );
  let pending = builds;
  // No chain of base images is longer than the number of images.
  for (let pass = 1; pass <= builds.length && pending.length > 0; pass += 1) {
    const before = await readAll();
    await build(pending).catch(async (error: unknown) => {
      if (pending.length === 1 || pass === builds.length || !before.includes(undefined))
        throw error;
      // The build may have lacked a base image, whose own build it has then canceled.
      for (const source of pending) await build([source]).catch(() => undefined);
      if (isDeepStrictEqual(before, await readAll())) throw error;
    });
    const after = await readAll();
    const changed = builds.filter((_, i) => !isDeepStrictEqual(before[i], after[i]));
    pending = builds.filter((source) => changed.some((other) => other !== source));
  }
}

/** Reports one step, in which `use` may run Compose any number of times. */
async function runStep(
  action: 'build' | 'pull',
  sources: readonly ImageSource[],
  { cli, onProgress }: Host,
  use: (run: (selected: readonly ImageSource[]) => Promise<void>) => Promise<void>,
): Promise<void> {
  const step = { kind: 'step', name: `${action} image` } as const;
  const text = sources.map(({ image }) => image).join(' ');
  const startedAt = systemClock.now();
  onProgress?.({ ...step, state: 'started' });
  onProgress?.({ ...step, state: 'started', progress: text });
  await use((selected) =>
    cli.provideImages(action, selected, (line) => {
      const [detail] = progressPattern.exec(line) ?? [];
      if (detail !== undefined)
        onProgress?.({ ...step, state: 'started', progress: `${text} ${detail}` });
    }),
  );
  onProgress?.({ ...step, state: 'done', ms: Math.round(systemClock.now() - startedAt), text });
}

function inspect(
  { image, platform }: ImageSource,
  { engine }: Host,
): Promise<Docker.ImageInspectInfo | undefined> {
  return inspectHostImage(engine, image, platform);
}

function readContent(info: Docker.ImageInspectInfo): Pick<ServiceImage, 'config' | 'layers'> {
  const { Labels: _labels, Image: _parent, ...config } = info.Config;
  return { config, layers: info.RootFS.Layers ?? [] };
}

/** A node cannot find an image by its digest or its ID, so such an image gets a tag on the host. */
async function provideTag(
  name: string,
  { Id: id, RepoTags: tags }: Docker.ImageInspectInfo,
  { engine, dryRun }: Host,
): Promise<string | undefined> {
  if (!/@|^(sha256:)?[\da-f]{12,}$/.test(name)) return name;
  const [repo, tag] = ['corral-compose/pinned', id.slice(-12)];
  if (dryRun === true) return tags.find((other) => other === `${repo}:${tag}`);
  await engine.docker.getImage(id).tag({ repo, tag });
  return `${repo}:${tag}`;
}
