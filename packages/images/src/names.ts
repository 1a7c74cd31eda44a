// The images of Corral by name, their tags and their labels.
import { componentImages, builtinPrograms, programNamesIn } from '@corral/kit';
import type { BuiltinProgram } from '@corral/kit';

export const imageTargets = ['node', ...componentImages, 'cli', 'cluster'] as const;

export type ImageTarget = (typeof imageTargets)[number];

/** Of images alone: containers inherit these labels, so none may mean "node of a cluster". */
export const imageLabel = 'io.corral.image';
export const contentLabel = 'io.corral.image.content';
export const baseLabel = 'io.corral.image.base';

/** What `--pull` fetches when no base image is named. */
export const defaultBase = 'node:24-bookworm-slim';

/** The bare Debian that a node image is made from has this name beside those of the targets. */
export const rootName = 'root';

/** An image holds them as one file each. */
export function programsOf(target: ImageTarget): readonly string[] {
  if (target === 'node') return programNamesIn('everywhere');
  return builtinPrograms.flatMap(({ name, image, aloneIn }: BuiltinProgram) =>
    image === target || aloneIn === target ? [name] : [],
  );
}

/** It has this installation itself. */
export function hasInstallation(target: ImageTarget): boolean {
  return target === 'cli' || target === 'cluster';
}

/** On a Debian; the others start from nothing, or from a base image. */
export function madeOnRoot(target: ImageTarget): boolean {
  return target === 'node' || target === 'cli';
}

export function repositoryOf(name: ImageTarget | typeof rootName): string {
  return `corral/${name}`;
}

/** For a machine that cannot make images. */
export const loadElsewhere =
  'corral image load FILE.tar  # create it on another machine with: docker save -o FILE.tar corral/node:latest';
