// Inspects a Node binary with ldd(1) to learn whether it is portable, meaning that it needs only the shared
// libraries that Corral's root image has. A Node from a Linux distribution is not portable. It needs further
// libraries, and often its own loader or data files, so a copy of it would not run in an image.
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { findTool } from '@corral/kit';
import type { Environment } from './tool.js';

/**
 * Matches the libraries that ldd lists for a Node build from nodejs.org. A minimal Debian with
 * `nodeLibraryPackages` has all of them. ldd lists the dynamic loader by its path, and the others by name.
 */
const standardLibraryPattern =
  /^(linux-vdso|linux-gate|(\/lib(64)?\/)?ld-linux[^/]*|lib(c|stdc\+\+|gcc_s|m|dl|pthread|atomic))\.so(\.\d+)*$/;

/** The Debian packages that Node needs on top of a minimal system. Node 26 links libatomic. */
export const nodeLibraryPackages = ['libatomic1'] as const;

export type NodeBinary = {
  readonly path: string;
  /**
   * The dynamic loader and the shared libraries. `path` is where the binary looks for one, and
   * `file` is that path with symlinks resolved.
   */
  readonly libraries: readonly { readonly path: string; readonly file: string }[];
};

export type ToolSearch = {
  readonly environment?: Environment | undefined;
  readonly systemFolders?: readonly string[];
};

/**
 * Returns the Node binary at `path` together with its shared libraries. Returns `undefined` if the binary is
 * not portable, or if ldd is missing or fails.
 */
export async function readPortableNode(
  path: string,
  { environment, systemFolders }: ToolSearch,
): Promise<NodeBinary | undefined> {
  // Prefer the system's ldd, because an ldd from Nix or Homebrew would report that package manager's C
  // library.
  const ldd = findTool('ldd', undefined, systemFolders) ?? findTool('ldd', environment, []);
  if (ldd === undefined) return undefined;
  const output = await new Promise<string | undefined>((resolve) => {
    // Run ldd with an empty environment, so that its output is not translated, and is not affected by
    // LD_PRELOAD or LD_LIBRARY_PATH, which are not set in an image.
    execFile(ldd, [path], { env: {} }, (error, stdout, stderr) => {
      if (/not a dynamic executable|statically linked/.test(`${stdout}${stderr}`)) resolve('');
      else resolve(error === null ? stdout : undefined);
    });
  });
  const libraries = output === undefined ? undefined : parseLddOutput(output);
  if (libraries === undefined) return undefined;
  return {
    path,
    libraries: libraries.map((library) => ({ path: library, file: realpathSync(library) })),
  };
}

/** Returns the library paths, or `undefined` if a library is missing or nonstandard. */
export function parseLddOutput(output: string): readonly string[] | undefined {
  const paths: string[] = [];
  for (const line of output.split('\n')) {
    const entry = line.trim().replace(/ \(0x[0-9a-f]+\)$/, '');
    if (entry === '') continue;
    const [name = '', path = name] = entry.split(' => ');
    if (!standardLibraryPattern.test(name) || path === 'not found') return undefined;
    // Only the dynamic loader has an absolute path as its name. Use that path, because the kernel looks for
    // the loader there even if ldd found it elsewhere.
    if (name.startsWith('/')) paths.push(name);
    else if (path.startsWith('/')) paths.push(path);
  }
  return paths;
}
