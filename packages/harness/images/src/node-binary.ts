// Inspects the Node binary that is copied into images, which is the one running this process. It
// may depend only on shared libraries that Corral's root image has.
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { ClusterError } from '@corral/kit';

/**
 * Matches the shared libraries that ldd(1) lists for a Node build from nodejs.org. A minimal Debian
 * with `nodeLibraryPackages` has all of them.
 */
const standardLibraryPattern =
  /^(linux-vdso|linux-gate|ld-linux.*|lib(c|stdc\+\+|gcc_s|m|dl|pthread|atomic))\.so(\.\d+)*$/;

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

/** Throws ClusterError E_IMAGE_BUILD if the binary needs a library that a minimal Debian lacks. */
export async function readNodeBinary(binary: string = process.execPath): Promise<NodeBinary> {
  const output = await new Promise<string>((resolve, reject) => {
    execFile('ldd', [binary], (error, stdout, stderr) => {
      const isStatic = /not a dynamic executable|statically linked/.test(`${stdout}${stderr}`);
      if (error === null || isStatic) resolve(isStatic ? '' : stdout);
      else {
        const message = `cannot list the shared libraries of ${binary}: ${stderr.trim() || error.message}`;
        reject(new ClusterError('E_IMAGE_BUILD', message, { remedies: [...baseImageRemedies] }));
      }
    });
  });
  const libraries = parseLddOutput(output, binary);
  return {
    path: binary,
    libraries: libraries.map((path) => ({ path, file: realpathSync(path) })),
  };
}

const baseImageRemedies = [
  'corral image build --pull  # uses a Node image from the registry',
] as const;

/** Returns the library paths. Throws ClusterError E_IMAGE_BUILD for a missing or nonstandard library. */
export function parseLddOutput(output: string, binary: string): readonly string[] {
  const paths: string[] = [];
  const unsupported: string[] = [];
  for (const line of output.split('\n')) {
    const entry = line.trim().replace(/ \(0x[0-9a-f]+\)$/, '');
    if (entry === '') continue;
    const [name = '', path = name] = entry.split(' => ');
    const file = name.slice(name.lastIndexOf('/') + 1);
    if (!standardLibraryPattern.test(file) || path === 'not found') unsupported.push(file);
    else if (path.startsWith('/')) paths.push(path);
  }
  if (unsupported.length === 0) return paths;
  throw new ClusterError(
    'E_IMAGE_BUILD',
    `cannot copy ${binary} into an image: it needs ` +
      `${unsupported.join(', ')}, which a minimal Debian does not have`,
    {
      details: { foreign: unsupported },
      remedies: [
        'use a Node build from nodejs.org, which needs few shared libraries',
        ...baseImageRemedies,
      ],
    },
  );
}
