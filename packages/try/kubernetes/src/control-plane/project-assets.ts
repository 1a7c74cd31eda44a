// Finds the binaries that a kubebuilder project downloads for envtest, such as bin/k8s/1.34.0-linux-amd64.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readLimitedSync, listDirOrEmpty } from '@corral/kit';

const taskFiles = ['Makefile', 'justfile', 'Taskfile.yml', 'Taskfile.yaml'];
const taskFileBytesMax = 1024 * 1024;
const platformPattern = /-(linux|darwin|windows)-(\w+)$/;

/**
 * Lists the directories under bin/k8s whose binaries can run on this host. The project nearest to `cwd` comes
 * first, and within a project, the newest version comes first.
 */
export function listProjectAssets(cwd: string): readonly string[] {
  const hostArch = process.arch === 'x64' ? 'amd64' : process.arch;
  const fitsHost = (name: string): boolean => {
    const [, os = process.platform, arch = hostArch] = platformPattern.exec(name) ?? [];
    // An ARM Mac also runs Intel binaries.
    return os === process.platform && (arch === hostArch || (os === 'darwin' && arch === 'amd64'));
  };
  return listProjectDirs(cwd).flatMap((project) => {
    const dir = join(project, 'bin/k8s');
    return listDirOrEmpty(dir)
      .filter(fitsHost)
      .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
      .map((name) => join(dir, name));
  });
}

/** Whether the project's own test command may download the binaries, as kubebuilder's `make test` does. */
export function mayDownloadAssets(cwd: string): boolean {
  const paths = listProjectDirs(cwd).flatMap((dir) => taskFiles.map((name) => join(dir, name)));
  return paths.some((path) => {
    try {
      return /envtest|KUBEBUILDER_ASSETS/i.test(readLimitedSync(path, taskFileBytesMax).toString());
    } catch {
      return false;
    }
  });
}

/**
 * Lists `cwd` and its ancestors, up to the root of the repository or of the Go module, whichever is higher. A
 * directory further up may belong to another user, whose programs must not be run.
 */
function listProjectDirs(cwd: string): readonly string[] {
  const ancestors = [cwd];
  for (let dir = cwd; dir !== dirname(dir); dir = dirname(dir)) ancestors.push(dirname(dir));
  const findRoot = (marker: string): number =>
    ancestors.findIndex((dir) => existsSync(join(dir, marker)));
  return ancestors.slice(0, 1 + Math.max(0, findRoot('.git'), findRoot('go.mod')));
}
