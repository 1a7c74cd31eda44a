// Writes the build context of an image as a tar stream: the source files, the bundles of Corral's
// programs, and the Node binary.
import { createReadStream, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { Pack } from './tar.js';
import { listInstallationFiles } from './installation-files.js';
import { includesInstallation, usesRootImage } from './names.js';
import type { ImageTarget } from './names.js';
import type { BaseImage } from './base-image.js';
import { isLinuxHost } from './engine/host-system.js';
import type { NodeBinary } from './node-binary.js';
import {
  readContextFiles,
  readDockerfile,
  readFilesRecursively,
  isProgramFile,
} from './sources.js';

/** Files that programs expect on any system, but that an image built from scratch lacks. */
const minimalSystemFiles = {
  '/etc/passwd': 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n',
  '/etc/group': 'root:x:0:\nnogroup:x:65534:\n',
  '/etc/nsswitch.conf': 'hosts: files dns\n',
};

const programsDirName = 'programs';

/**
 * Writes the build context to `pack` and finalizes it. A `base` image provides its own Node.
 * Otherwise `binary` is added, along with its shared libraries for images that are
 * built from scratch.
 */
export async function writeBuildContext(
  pack: Pack,
  options: {
    readonly target: ImageTarget;
    readonly installDir: string;
    /** The directory that `openBundles` returned. */
    readonly bundlesDir: string;
    readonly binary: NodeBinary | undefined;
    readonly base: BaseImage | undefined;
  },
): Promise<void> {
  const { target, installDir, bundlesDir, binary, base } = options;
  const addEntry = (path: string, bytes: Buffer | string, mode = 0o644): void => {
    // Omit V8 code caches unless the host runs Linux. A cache is valid only for the Node binary that wrote
    // it.
    if (path.endsWith('/main.compiled') && !isLinuxHost()) return;
    pack.entry({ name: path, mode }, bytes as string);
  };
  addEntry('Dockerfile', readDockerfile(target, installDir));
  for (const name of ['libs', 'node-binary']) pack.entry({ name, type: 'directory', mode: 0o755 });
  for (const { path, bytes, mode } of readContextFiles(target, installDir))
    addEntry(path, bytes, mode);
  const belongsToTarget = (path: string): boolean =>
    isProgramFile(target, path.slice(`${programsDirName}/`.length));
  for (const { path, bytes } of readFilesRecursively(bundlesDir, programsDirName, belongsToTarget))
    addEntry(path, bytes);
  if (includesInstallation(target)) {
    const { files, links } = listInstallationFiles(installDir);
    for (const { path, bytes, mode } of files) addEntry(`installation/${path}`, bytes, mode);
    for (const { path, target: linkTarget } of links) {
      pack.entry({ name: `installation/${path}`, type: 'symlink', linkname: linkTarget });
    }
  }
  if (base !== undefined && base.nodePath !== '/usr/bin/node') {
    const name = 'node-binary/usr/bin/node';
    pack.entry({ name, type: 'symlink', linkname: base.nodePath });
  }
  if (binary !== undefined) {
    await addExecutable(pack, 'node-binary/usr/bin/node', binary.path);
    if (!usesRootImage(target)) await addSystemFiles(pack, 'libs', binary);
  }
  pack.finalize();
}

/** Adds what Node needs in an image that is built from scratch, below `dir`. */
export async function addSystemFiles(pack: Pack, dir: string, binary: NodeBinary): Promise<void> {
  for (const { path, file } of binary.libraries) await addExecutable(pack, `${dir}${path}`, file);
  for (const [path, text] of Object.entries(minimalSystemFiles))
    pack.entry({ name: `${dir}${path}`, mode: 0o644 }, text);
}

export async function addExecutable(pack: Pack, name: string, path: string): Promise<void> {
  // Preserve the mtime. V8's code cache, which is compiled on the host, is keyed by the size and
  // mtime of the Node binary.
  const { size, mtime } = statSync(path);
  // With the default of 64 KiB, the overhead of each chunk dominates the upload of Node.
  const content = createReadStream(path, { highWaterMark: 1024 * 1024 });
  await pipeline(content, pack.entry({ name, size, mtime, mode: 0o755 }));
}
