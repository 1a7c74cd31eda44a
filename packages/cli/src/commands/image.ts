// Implements `corral image build`, `load`, `ls` and `rm`. They use the same Docker daemon as the
// `docker` command, and need no cluster.
import { statSync } from 'node:fs';
import type { Readable } from 'node:stream';
import {
  buildImages,
  connectEngine,
  imageTargets,
  listImages,
  loadImage,
  removeImages,
} from '@corral/images';
import type { BuiltImage, Engine, ImageTarget, RemovedImage, StoredImage } from '@corral/images';
import { listSharedLayers, removeSharedLayers } from '@corral/cluster/layers';
import type { SharedImage, SharedLayers } from '@corral/cluster/layers';
import { formatAge } from '@corral/cluster';
import { ClusterError, errorMessage, openInput, systemClock } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { printNotice } from '../render/progress.js';
import { formatBytes, formatTable, pluralize } from '../render/table.js';
import { listFormats, readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { createProgress } from '../options/options.js';

export type BuildFlags = CommonOptions & {
  readonly mirror?: string;
  readonly base?: string;
  readonly pull?: boolean;
  readonly latest?: boolean;
};

export type ListFlags = CommonOptions & { readonly layers?: boolean };

export type RemoveFlags = CommonOptions & { readonly all?: boolean };

/** The name that stands for the layer store among the images. */
const layersName = 'layers';

export async function runImageBuild(
  args: readonly string[],
  flags: BuildFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const targets = args.map(parseImageTarget);
  const engine = await connectEngine(context.environment);
  const progress = createProgress(flags, context, 'corral image build');
  let built: readonly BuiltImage[];
  try {
    built = await buildImages(engine, {
      ...(targets.length > 0 && { targets }),
      environment: context.environment,
      updatesPrograms: true,
      mirror: flags.mirror,
      base: flags.base,
      pull: flags.pull,
      setsLatest: flags.latest,
      onStep: progress.on,
      ...(flags.verbose === true && { onLine: (line) => printErr(context, `  | ${line}\n`) }),
      signal: context.signal,
    });
  } finally {
    progress.close();
  }
  if (format !== 'table') return printObject(context, format, built);
  const rows = built.map(({ reference, bytes, cached }) => [
    reference,
    formatBytes(bytes),
    cached ? 'cached' : 'built',
  ]);
  printOut(context, `${formatTable(rows)}\n`);
}

export async function runImageLoad(
  file: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const archive = openArchive(file, context);
  const load = async (): ReturnType<typeof loadImage> => {
    const engine = await connectEngine(context.environment);
    context.signal.throwIfAborted();
    const progress = createProgress(flags, context, 'corral image load');
    return progress.during('loading', loadImage(engine, archive));
  };
  const loaded = await load().finally(() => archive.destroy());
  if (format !== 'table') return printObject(context, format, loaded);
  for (const { reference, current } of loaded) {
    printOut(context, `loaded ${reference}${current ? ' (matches this version of Corral)' : ''}\n`);
  }
  if (!loaded.some(({ current }) => current) && flags.quiet !== true) {
    const hint =
      'no loaded image matches this version of Corral; it will build its own images when it needs them';
    printErr(context, `${hint}\n`);
  }
}

export async function runImageList(flags: ListFlags, context: Context): Promise<void> {
  const format = readOutputFormat(flags, listFormats);
  const engine = await connectEngine(context.environment);
  if (flags.layers === true) return printSharedImages(engine, format, context);
  const images = await listImages(engine);
  if (format === 'json' || format === 'yaml') return printObject(context, format, images);
  if (format === 'name') {
    for (const image of images) context.streams.stdout(`${image.references[0] ?? ''}\n`);
    return;
  }
  const wide = format === 'wide';
  const header = ['IMAGE', 'TAGS', 'SIZE', 'AGE', ...(wide ? ['ID'] : []), ''];
  const rows = images.map((image) => toImageRow(image, wide));
  try {
    const layers = await listSharedLayers(engine);
    if (layers !== undefined) rows.push(toLayersRow(layers, wide));
  } finally {
    printOut(context, `${formatTable([header, ...rows])}\n`);
  }
  if (images.length === 0 && flags.quiet !== true) {
    printErr(context, 'no images yet; to build them: corral image build\n' satisfies Hint);
  }
}

export async function runImageRemove(
  names: readonly string[],
  flags: RemoveFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const isAll = flags.all === true;
  if (isAll === names.length > 0) {
    throw new UsageError('specify either image names (see corral image ls) or --all');
  }
  const engine = await connectEngine(context.environment);
  const progress = createProgress(flags, context, 'corral image rm');
  const imageNames = names.filter((name) => name !== layersName);
  const removed: RemovedImage[] = [];
  const remove = async (): Promise<void> => {
    // The layers come first, because their removal needs a node image.
    const layers = isAll || names.includes(layersName) ? removeLayers(engine, context) : [];
    // Removing layers needs a new container, which can fail on a full disk, and `--all` is the remedy for that.
    if (isAll) await Promise.allSettled([layers]);
    else await layers;
    context.signal.throwIfAborted();
    removed.push(...(await removeImages(engine, isAll ? { all: true } : { names: imageNames })));
    removed.unshift(...(await layers));
  };
  await progress.during('removing', remove()).finally(() => {
    if (format === 'table')
      for (const { references } of removed) printOut(context, `removed ${references.join(' ')}\n`);
  });
  if (format !== 'table') return printObject(context, format, removed);
  if (removed.length === 0) printOut(context, 'no images\n');
}

async function printSharedImages(
  engine: Engine,
  format: (typeof listFormats)[number],
  context: Context,
): Promise<void> {
  const { images = [] } = (await listSharedLayers(engine)) ?? {};
  if (format === 'json' || format === 'yaml') return printObject(context, format, images);
  if (format === 'name') {
    for (const { name } of images) printOut(context, `${name}\n`);
    return;
  }
  const rows = images.map(({ name, id, bytes, usedAt, clusters }) => [
    name,
    shortenId(id),
    formatBytes(bytes),
    formatAge(usedAt, systemClock.wallTime()),
    clusters.join(' '),
  ]);
  printOut(context, `${formatTable([['IMAGE', 'ID', 'SIZE', 'USED', 'CLUSTERS'], ...rows])}\n`);
}

/** Removes the layers that no cluster uses, and names the images that stay. */
async function removeLayers(engine: Engine, context: Context): Promise<readonly RemovedImage[]> {
  const { signal } = context;
  const { freedBytes, removed, kept } = await removeSharedLayers(engine, 'all', { signal });
  for (const image of kept) printNotice(context, describeKeptImage(image));
  if (freedBytes === 0 && removed.length === 0) return [];
  return [{ references: [layersName], bytes: freedBytes }];
}

function describeKeptImage({ name, clusters }: SharedImage): string {
  return `kept the layers of ${name}, which these clusters use: ${clusters.join(', ')}`;
}

function toLayersRow({ bytes, images }: SharedLayers, wide: boolean): readonly string[] {
  const note = `of ${pluralize(images.length, 'loaded image')}, which --layers lists`;
  return [layersName, '', formatBytes(bytes), '', ...(wide ? [''] : []), note];
}

function shortenId(id: string): string {
  return id.replace(/^sha256:/, '').slice(0, 12);
}

function toImageRow(image: StoredImage, wide: boolean): readonly string[] {
  const tags = image.references.map((reference) => reference.slice(reference.lastIndexOf(':') + 1));
  return [
    image.name,
    tags.join(' '),
    formatBytes(image.bytes),
    formatAge(image.createdAt, systemClock.wallTime()),
    ...(wide ? [shortenId(image.id)] : []),
    image.current ? 'current' : '',
  ];
}

function parseImageTarget(arg: string): ImageTarget {
  const target = imageTargets.find((candidate) => candidate === arg);
  if (target !== undefined) return target;
  throw new UsageError(
    `unknown image target "${arg}"; expected one of: ${imageTargets.join(', ')}`,
  );
}

/**
 * Opens an image archive, or stdin for `-`. Call this before contacting the Docker daemon, so that a bad path
 * is reported as a file error.
 */
function openArchive(file: string, { signal }: Context): Readable {
  const path = file === '-' ? '/dev/stdin' : file;
  try {
    // Reject a directory explicitly, because opening it would succeed and only the later read would fail.
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
      throw new Error('it is a directory');
    return openInput(path, { signal });
  } catch (error) {
    throw new ClusterError('E_FAILED', `cannot read ${file}: ${errorMessage(error)}`, {
      cause: error,
      remedies: ['docker save -o FILE.tar corral/node:latest  # create an image archive'],
    });
  }
}
