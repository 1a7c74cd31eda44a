// Bundles a component from a working tree's TypeScript sources into one file, in a fraction of a
// second. Type checking is optional and separate (type-check.ts).
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { createRequire } from 'node:module';
import { ClusterError, errorMessage, findPackages, shellQuote, tryOrUndefined } from '@corral/kit';
import {
  bundleSources,
  hashWorkspace,
  isCurrent,
  readRecord,
  startRecord,
} from '@corral/kit/build';
import type * as Rolldown from 'rolldown';
import { addHashAndSourceMap } from '../../model/installation/code-files.js';
import { findInstallation, identifyBundle } from '../../model/installation/installation.js';
import { validatorExport } from '../../model/installation/load-validators.js';
import type { Component } from '../../model/installation/components.js';
import { packReplacement } from '../../model/installation/replacement-code.js';

export type BuiltCode = {
  readonly component: Component;
  /** The bundled code with its hash and its source map, as it is written to a node. */
  readonly text: string;
  readonly hash: string;
  readonly modules: number;
  readonly ms: number;
};

export type BuildProblem = {
  /** The file's path, relative to the working tree. */
  readonly file: string;
  /** Line and column numbers start at 1. */
  readonly line: number;
  readonly column: number;
  readonly message: string;
};

const treeMarkerFile = 'packages/kv-raft/src/main.ts';

type BundledCode = Pick<BuiltCode, 'text' | 'hash' | 'modules'>;

/**
 * Returns the root of the Corral working tree that contains the file or directory `from`. Throws
 * ClusterError E_DEV_TREE if there is none.
 */
export function findWorkingTree(from: string): string {
  const start = resolve(from);
  for (let dir = start; ; dir = dirname(dir)) {
    if (existsSync(join(dir, treeMarkerFile))) return dir;
    if (dir === dirname(dir)) break;
  }
  throw new ClusterError(
    'E_DEV_TREE',
    `${start} is not inside a Corral working tree: ${treeMarkerFile} was not found`,
    {
      remedies: [
        'pass the directory of a Corral clone: --from DIR',
        'run the command in a Corral clone, after npm ci',
      ],
    },
  );
}

/**
 * Bundles a component from the sources in the working tree `tree`, unless they are the same as the last time.
 * The code is kept in the build's record, and never replaces the installed program. Throws ClusterError
 * E_DEV_TREE if the bundler cannot be loaded, and E_DEV_BUILD with the file and line if the build fails.
 */
export async function buildComponent(component: Component, tree: string): Promise<BuiltCode> {
  const startedAt = performance.now();
  if (component.replacement !== undefined) {
    const packed = packReplacement(component.replacement.name, component.replacement.path);
    return { component, ...packed, ms: Math.round(performance.now() - startedAt) };
  }
  const name = `dev/${component.program}`;
  const entry = generateEntry(component, tree);
  // The CLI's bundle stands for the code of this function.
  const builder = identifyBundle(join(dirname(findInstallation().page), 'main.cjs'));
  const key = JSON.stringify([entry, builder, hashWorkspace(tree)]);
  const record = readRecord<BundledCode>(tree, name);
  let code = isCurrent(tree, record, key) ? record?.result : undefined;
  if (code === undefined) {
    // The working tree may be read-only.
    const saveRecord = tryOrUndefined(() => startRecord(tree, name, key));
    const { inputs, ...result } = await bundleComponent(component, tree, entry);
    tryOrUndefined(() => saveRecord?.({ inputs, outputs: [], result }));
    code = result;
  }
  return { component, ...code, ms: Math.round(performance.now() - startedAt) };
}

async function bundleComponent(
  component: Component,
  tree: string,
  entry: string,
): Promise<BundledCode & { readonly inputs: readonly string[] }> {
  const { rolldown } = await loadRolldown(tree);
  const { chunks, inputs } = await bundleSources(rolldown, tree, {
    entry,
    output: {
      format: 'esm',
      codeSplitting: false,
      sourcemap: 'hidden',
      // Use absolute URLs in the source map. The bundle is moved to the nodes, where relative paths would not
      // lead back to the sources.
      sourcemapPathTransform: (source, mapPath) =>
        pathToFileURL(resolve(dirname(mapPath), source)).href,
    },
  }).catch((error: unknown) => {
    throw buildError(component, tree, extractLogs(error));
  });
  const [{ code, map, moduleIds }] = chunks;
  return { ...addHashAndSourceMap(code, map ?? undefined), modules: moduleIds.length, inputs };
}

/**
 * Returns the absolute path in `tree` of a component's `entry` or `library`. The package is looked up by
 * name, because the working tree of another release may keep it in a different directory.
 */
export function locateSource(tree: string, path: string): string {
  const [, name = '', file = ''] = /([^/]+)\/(src\/.*)$/.exec(path) ?? [];
  const dir = findPackages(tree).get(name);
  return dir === undefined ? join(tree, path) : join(tree, dir, file);
}

/**
 * Generates the source of the bundle's entry module. If the component has a `library` or a `validator`, the
 * bundle runs `entry` only when it is executed. Importing such a bundle just provides the exports of these
 * two modules.
 */
function generateEntry({ entry, library, validator }: Component, tree: string): string {
  const quote = (path: string): string => JSON.stringify(locateSource(tree, path));
  const quoted = quote(entry);
  // Check that the validator's file exists, because earlier releases have no validators for most programs.
  const hasValidator = validator !== undefined && existsSync(locateSource(tree, validator));
  if (library === undefined && !hasValidator) return `import ${quoted};\n`;
  return [
    ...(library === undefined ? [] : [`export * from ${quote(library)};`]),
    ...(hasValidator ? [`export * as ${validatorExport} from ${quote(validator)};`] : []),
    `import { realpathSync } from 'node:fs';`,
    `import { pathToFileURL } from 'node:url';`,
    `const [, started] = process.argv;`,
    `if (started !== undefined && pathToFileURL(realpathSync(started)).href === import.meta.url) {`,
    `  await import(${quoted});`,
    `}`,
  ].join('\n');
}

async function loadRolldown(tree: string): Promise<typeof Rolldown> {
  try {
    const file = pathToFileURL(resolveDevTool('rolldown', tree));
    return (await import(file.href)) as typeof Rolldown;
  } catch (error) {
    throw new ClusterError(
      'E_DEV_TREE',
      `cannot load the bundler rolldown: ${errorMessage(error)}`,
      { cause: error, remedies: [`cd ${shellQuote(tree)} && npm ci --include=dev`] },
    );
  }
}

function extractLogs(error: unknown): readonly Rolldown.RolldownLog[] {
  const { errors } = error as { readonly errors?: readonly Rolldown.RolldownLog[] };
  return errors ?? [{ message: errorMessage(error) }];
}

function buildError(
  component: Component,
  tree: string,
  logs: readonly Rolldown.RolldownLog[],
): ClusterError {
  const problems = logs.map((log): BuildProblem => ({
    file: log.loc?.file === undefined ? '' : relative(tree, log.loc.file),
    line: log.loc?.line ?? 0,
    column: (log.loc?.column ?? 0) + 1,
    message: plainMessage(log),
  }));
  const formatted = problems.map(formatBuildProblem);
  const moreText = formatted.length > 1 ? ` (and ${formatted.length - 1} more)` : '';
  return new ClusterError(
    'E_DEV_BUILD',
    `${component.name} failed to build: ${formatted[0] ?? 'no reason was given'}${moreText}`,
    { details: { problems, log: formatted.slice(1, 10) } },
  );
}

/** Formats a problem like `packages/etcd/raft/src/core.ts:275:11: Unexpected token`. */
export function formatBuildProblem({ file, line, column, message }: BuildProblem): string {
  return file === '' ? message : `${file}:${line}:${column}: ${message}`;
}

/** Returns the first line of a bundler message, without colors and without the `[CODE]` prefix. */
function plainMessage({ message }: Rolldown.RolldownLog): string {
  const [first = ''] = stripVTControlCharacters(message).split('\n');
  return first.replace(/^\[\w+\] /, '');
}

/**
 * Resolves a module from the working tree, or else from this installation. Throws if neither has
 * it: an installation without development dependencies lacks the bundler and the compiler.
 */
export function resolveDevTool(name: string, tree: string): string {
  try {
    return createRequire(join(tree, 'package.json')).resolve(name);
  } catch {
    return createRequire(import.meta.url).resolve(name);
  }
}
