// Inspects a Node binary with ldd(1), to learn whether it is portable: whether it needs only the
// shared libraries that Corral's root image has. A distribution's Node is not. It needs further
// libraries, and often its own loader or data files, so copying it would not give a working Node.
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { findTool } from '@corral/kit';
import type { Environment } from './tool.js';

/**
 * Matches what ldd lists for a Node build from nodejs.org. A minimal Debian with
 * `nodeLibraryPackages` has all of it. Only the loader is listed by its path.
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

/** Returns `undefined` if the binary is not portable, or if ldd is missing or fails. */
export async function readPortableNode(
  path: string,
  { environment, systemFolders }: ToolSearch,
): Promise<NodeBinary | undefined> {
  // Prefer the system's ldd, because that of Nix or Homebrew would report its own C library.
  const ldd = findTool('ldd', undefined, systemFolders) ?? findTool('ldd', environment, []);
  if (ldd === undefined) return undefined;
  const output = await new Promise<string | undefined>((resolve) => {
    // An empty environment keeps out translations, and LD_PRELOAD and LD_LIBRARY_PATH, which an image lacks.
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
    // The kernel looks for the loader at its listed name, even if ldd found it elsewhere.
    if (name.startsWith('/')) paths.push(name);
    else if (path.startsWith('/')) paths.push(path);
  }
  return paths;
}
