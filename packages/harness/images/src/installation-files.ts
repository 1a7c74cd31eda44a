// Lists the files of this Corral installation that go into the cli and cluster images. Those in docker/ are
// included, so that `corral` inside the image computes the same node image tag.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readFilesRecursively } from './sources.js';
import type { SourceFile } from './sources.js';

type Symlink = { readonly path: string; readonly target: string };

/** Matches files that the image does not need: type declarations, docs and local code caches. */
const excludedPathPattern = /\.(ts|md)$|\/local-cache\.\d/;

/** The paths of the files and symlinks are relative to `installDir`. */
export function listInstallationFiles(installDir: string): {
  readonly files: readonly SourceFile[];
  readonly links: readonly Symlink[];
} {
  const files = ['package.json', 'docker', 'dist'].flatMap((path) =>
    readFilesRecursively(installDir, path, (file) => !excludedPathPattern.test(file)),
  );
  const links = readdirSync(join(installDir, 'dist/bin')).map((name) => ({
    path: `node_modules/.bin/${name}`,
    target: `../../dist/bin/${name}`,
  }));
  // A release archive includes its own Node at `node/bin/node`, which its commands run. In the
  // image, link that path to the image's Node.
  const node = 'node/bin/node';
  if (existsSync(join(installDir, node))) links.push({ path: node, target: '/usr/bin/node' });
  return { files, links };
}
