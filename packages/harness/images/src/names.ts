// The names, tags and labels of Corral's images.
import { componentImages, builtinPrograms, programNamesIn } from '@corral/kit';
import type { BuiltinProgram } from '@corral/kit';

export const imageTargets = ['node', ...componentImages, 'cli', 'cluster'] as const;

export type ImageTarget = (typeof imageTargets)[number];

/**
 * The labels that Corral puts on its images. Containers inherit the labels of their image, so these
 * must not be used to recognize cluster nodes.
 */
export const imageLabel = 'io.corral.image';
export const contentLabel = 'io.corral.image.content';
export const baseLabel = 'io.corral.image.base';

/** The base image that `--pull` fetches when `--base` is not given. */
export const defaultBaseImage = 'node:26-trixie-slim';

/**
 * The name of the root image, the minimal Debian that the node image is built on. It takes the
 * place of a target name in tags and labels. The images of node-layer.ts have this name too.
 */
export const rootImageName = 'root';

export function listImagePrograms(target: ImageTarget): readonly string[] {
  if (target === 'node') return programNamesIn('everywhere');
  return builtinPrograms.flatMap(({ name, image, aloneIn }: BuiltinProgram) =>
    image === target || aloneIn === target ? [name] : [],
  );
}

export function includesInstallation(target: ImageTarget): boolean {
  return target === 'cli' || target === 'cluster';
}

/**
 * Whether `target` is built on the Debian root image. The other images are built from scratch or on a base
 * image.
 */
export function usesRootImage(target: ImageTarget): boolean {
  return target === 'node' || target === 'cli';
}

export function repositoryName(name: ImageTarget | typeof rootImageName): string {
  return `corral/${name}`;
}

export const loadImageRemedy =
  'corral image load FILE.tar  # create it on another machine with: docker save -o FILE.tar corral/node:latest';
