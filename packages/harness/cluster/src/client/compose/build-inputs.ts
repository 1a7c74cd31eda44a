// Finds the images that a build may use. Compose does not know that one image of a project is built from another, and
// may build the two in parallel. (Dockerfile reference: FROM, COPY --from, RUN --mount, ARG)
import { resolve } from 'node:path';
import { readLimitedSync, tryOrUndefined } from '@corral/kit';
import type { Build, ComposeConfig } from './config.js';
import { getImageName, normalizeName } from './image-sources.js';
import type { ImageSource } from './image-sources.js';

const dockerfileBytesMax = 1024 * 1024;
const referencePattern = /^[ \t]*FROM[ \t]+(?:--\S+[ \t]+)*(\S+)|\bfrom=([^\s,]+)/gim;
const variablePattern = /(\$\{[^}]*\}+|\$\w+)/;

/**
 * Returns a test of whether the build of `source` may use the image of another source. It errs toward yes: for
 * example, a build whose Dockerfile is in a remote context may use any image.
 */
export function readBuildInputs(
  config: ComposeConfig,
  source: ImageSource,
): (other: ImageSource) => boolean {
  const getBuild = ({ service }: ImageSource): Build => config.services?.[service]?.build ?? {};
  const build = getBuild(source);
  const dockerfile = readDockerfile(build);
  if (dockerfile === undefined) return (other) => other !== source;
  const references = [
    ...[...dockerfile.matchAll(referencePattern)].map(([, base, from]) => base ?? from ?? ''),
    ...Object.values(build.additional_contexts ?? {}).map((context) =>
      context.startsWith('service:')
        ? getImageName(config, context.slice('service:'.length))
        : context.replace('docker-image://', ''),
    ),
  ];
  const getValues = (name: string): readonly string[] => [
    ...[build.args?.[name] ?? []].flat(),
    ...[...dockerfile.matchAll(new RegExp(`\\s${name}=(\\S*)`, 'g'))].map(([, text = '']) => text),
  ];
  const patterns = references.map((text) => new RegExp(`^${toPattern(text, getValues)}$`));
  return (other) =>
    other !== source &&
    [other.image, ...(getBuild(other).tags ?? [])]
      .flatMap(listSpellings)
      .some((name) => patterns.some((pattern) => pattern.test(name)));
}

/** Returns one line for each instruction, without quotes. */
function readDockerfile(build: Build): string | undefined {
  const { context = '', dockerfile = 'Dockerfile', dockerfile_inline: inline } = build;
  const text =
    inline ??
    tryOrUndefined(() =>
      readLimitedSync(resolve(context, dockerfile), dockerfileBytesMax).toString(),
    );
  return text
    ?.replace(/^\ufeff/, '')
    .replace(/^[ \t]*(#.*)?\r?\n/gm, '')
    .replace(/[\\`][ \t]*\r?\n/g, '')
    .replace(/["']/g, '');
}

/** A variable may be empty, or have any value that it is given anywhere. If it has none, or has a modifier, it matches any text. */
function toPattern(text: string, getValues: (name: string) => readonly string[]): string {
  const parts = text.split(variablePattern).map((part, i) => {
    if (i % 2 === 0) return part.replace(/\W/g, '\\$&');
    const [, name] = /^\$\{?(\w+)\}?$/.exec(part) ?? [];
    const values = name === undefined ? [] : getValues(name);
    if (values.length === 0) return '.*';
    return `(?:${values.map((value) => toPattern(value, () => [])).join('|')})?`;
  });
  return parts.join('');
}

function listSpellings(image: string): readonly string[] {
  const name = normalizeName(image);
  return ['', 'library/', 'docker.io/', 'docker.io/library/'].flatMap((prefix) => [
    `${prefix}${name}`,
    `${prefix}${name}:latest`,
  ]);
}
