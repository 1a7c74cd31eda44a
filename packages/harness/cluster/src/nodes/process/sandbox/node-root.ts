// Builds the root file system that a node's programs see. It consists of the node's directory, the
// host's /usr (read-only), and the few files and devices that programs need. This code runs on the
// host. A unit could have replaced any path in the node's directory with a symlink, so symlinks are
// resolved within the node's root.
import {
  chmodSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
} from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';
import type { ProgramPaths } from '../../../model/installation/installation.js';
import { nodeDevDir } from '../environment/mapping.js';
import { hostAlias } from '../../../model/plan/addresses.js';
import { etcdPathOnNode } from '../../../model/store-settings/etcd-plan.js';
import type { HostsEntry } from '../../../model/store-settings/etcd-plan.js';
import type { Mount } from '../../../model/state/mounts.js';
import {
  ensureSymlink,
  ensureDirInRoot,
  runtimeDir,
  bindReadOnly,
  bindReadWrite,
  touch,
} from './mount-points.js';
import { sandboxPrograms, writeIfChanged, writePrograms } from './shims.js';
import type { MountRule } from '../../../model/plan/cluster-plan.js';

export type RootPlan = {
  /**
   * The node's directory. It contains `root` (the node's file system) and `inside` (Corral's files
   * for the sandbox).
   */
  readonly nodeDir: string;
  readonly hostname: string;
  readonly address: string;
  readonly hosts: readonly HostsEntry[];
  /** The host path of the etcd binary, if the node runs real etcd. */
  readonly etcd?: string | undefined;
  readonly programs: ProgramPaths;
  readonly nodeBinary: string;
  readonly caCertFile: string;
  /** The rules of `--mount` that apply to this node. */
  readonly hostMounts?: readonly MountRule[];
};

export type RootMounts = {
  readonly required: readonly Mount[];
  /** Mounts that may fail, because some hosts do not support them. */
  readonly optional: readonly Mount[];
};

const nodeDirs =
  '/usr /var/log /tmp /home /opt/bin /root /srv /run /mnt /media /etc/ssl/certs'.split(' ');
/**
 * Files from the host's /etc that programs in the host's /usr need. They are mounted into a node
 * unless it has its own.
 */
const hostEtcFiles = (
  'ld.so.cache ld.so.conf ld.so.conf.d alternatives services protocols mime.types ssl/certs ' +
  'ssl/openssl.cnf pki ca-certificates crypto-policies terminfo inputrc bash.bashrc profile ' +
  'login.defs pam.d security'
).split(' ');
const generatedHeader = '# Written by Corral; without this line the file stays as it is.\n';

/**
 * Writes the files that the node's root needs, and returns the mounts that provide the rest.
 * `programsSubdir` is where Corral's programs are installed. A user's command needs a different one
 * than the units, because it may come from another Corral installation, whose code is at other
 * paths.
 */
export function prepareRoot(plan: RootPlan, programsSubdir = '.'): RootMounts {
  const root = join(plan.nodeDir, 'root');
  const sandboxDir = join(plan.nodeDir, 'inside');
  const ensureDir = (path: string): string => ensureDirInRoot(root, path);
  ensureNodeDirs(root);
  writeEtcFiles(root, plan);
  const { programPaths, mounts: codeMounts } = prepareCodeMounts(
    plan,
    ensureDir(runtimeDir),
    sandboxDir,
  );
  mkdirSync(join(sandboxDir, 'own', 'bin'), { recursive: true });
  installPrograms(join(sandboxDir, programsSubdir), sandboxPrograms(programPaths));
  writeIfChanged(join(sandboxDir, 'own', 'address'), `${plan.address}\n`);
  if (existsSync(plan.caCertFile)) {
    writeIfChanged(join(sandboxDir, 'own', 'ca.pem'), readFileSync(plan.caCertFile, 'utf8'));
  }
  const runtimeMount = bindReadOnly(join(sandboxDir, 'own'), ensureDir(runtimeDir));
  const devDir = nodeDevDir(root);
  mkdirSync(devDir, { recursive: true });
  const hostMounts = (plan.hostMounts ?? []).map((mount) => prepareHostMount(root, mount));
  const isUnmounted = (name: string): boolean =>
    !(plan.hostMounts ?? []).some(({ path }) => path === `/etc/${name}`);
  return {
    required: [
      runtimeMount,
      bindReadOnly(
        join(sandboxDir, programsSubdir, 'usr', 'bin'),
        join(ensureDir(runtimeDir), 'bin'),
      ),
      bindReadOnly(devDir, join(ensureDir(runtimeDir), 'dev')),
      ...codeMounts,
      ...prepareNodeLibraryMounts(plan, sandboxDir, root),
      ...prepareEtcdMount(plan, sandboxDir, root),
      ...hostMounts,
    ],
    optional: hostEtcFiles.filter(isUnmounted).flatMap((path) => mountHostEtcFile(root, path)),
  };
}

/** Creates the directories that every node has. */
export function ensureNodeDirs(root: string): void {
  for (const path of nodeDirs) ensureDirInRoot(root, path);
  chmodSync(ensureDirInRoot(root, '/tmp'), 0o1777);
}

function writeEtcFiles(root: string, plan: RootPlan): void {
  writeHosts(root, plan.hosts);
  writeManagedFile(root, '/etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n');
  if (existsSync('/etc/resolv.conf')) {
    writeManagedFile(root, '/etc/resolv.conf', readFileSync('/etc/resolv.conf', 'utf8'));
  }
  ensureSymlink('../run', resolveInRoot(root, '/var/run', { followLast: false }));
}

/** Writes the node's /etc/hosts. Running programs pick up the change. */
export function writeHosts(root: string, hosts: readonly HostsEntry[]): void {
  const entries = hosts.map(({ name, address }) => `${address} ${name}\n`).join('');
  // Point the host's alias at the loopback address, because a process node shares the host's network.
  const loopback = `127.0.0.1 localhost\n::1 localhost\n127.0.0.1 ${hostAlias}\n`;
  writeManagedFile(root, '/etc/hosts', loopback + entries);
}

/**
 * Writes a file that Corral generates, and marks it with `generatedHeader`. An existing file without
 * `generatedHeader` belongs to the user, and is not overwritten.
 */
export function writeManagedFile(root: string, path: string, text: string): void {
  const hostPath = resolveInRoot(root, path);
  mkdirSync(dirname(hostPath), { recursive: true });
  if (existsSync(hostPath) && !readFileSync(hostPath, 'utf8').startsWith(generatedHeader)) return;
  writeIfChanged(hostPath, generatedHeader + text);
}

function prepareHostMount(root: string, { source, path, isWritable }: MountRule): Mount {
  const to = resolveInRoot(root, path);
  if (statSync(source).isDirectory()) mkdirSync(to, { recursive: true });
  else touch(to);
  return isWritable ? bindReadWrite(source, to) : bindReadOnly(source, to, true);
}

/** Returns a mount for a file or directory of the host's /etc, unless the node has its own. */
function mountHostEtcFile(root: string, path: string): readonly Mount[] {
  const from = `/etc/${path}`;
  if (!existsSync(from)) return [];
  const to = resolveInRoot(root, from);
  const isDirectory = statSync(from).isDirectory();
  if (pathExists(to) && !isEmpty(to)) {
    // If the node has its own certificates, copy in the host's CA bundle so that both are trusted.
    const bundle = 'ca-certificates.crt';
    const [hostBundle, nodeBundle] = [join(from, bundle), join(to, bundle)];
    if (path === 'ssl/certs' && existsSync(hostBundle) && !pathExists(nodeBundle))
      copyFileSync(hostBundle, nodeBundle);
    return [];
  }
  if (isDirectory) mkdirSync(to, { recursive: true });
  else touch(to);
  return [bindReadOnly(from, to)];
}

function isEmpty(path: string): boolean {
  const stat = lstatSync(path);
  if (stat.isDirectory()) return readdirSync(path).length === 0;
  return stat.isFile() && stat.size === 0;
}

/**
 * Writes the programs to usr/bin under `dir`, and symlinks them from usr/sbin. The symlinks are
 * skipped if the host's /usr/sbin is itself a symlink, because overlaying it with a directory would
 * hide its contents.
 */
function installPrograms(dir: string, programs: Readonly<Record<string, string>>): void {
  writePrograms(join(dir, 'usr', 'bin'), programs);
  if (!pathExists('/usr/sbin') || lstatSync('/usr/sbin').isSymbolicLink()) return;
  mkdirSync(join(dir, 'usr', 'sbin'), { recursive: true });
  for (const name of Object.keys(programs)) {
    ensureSymlink(`../bin/${name}`, join(dir, 'usr', 'sbin', name));
  }
}

/** Returns the bind mounts that provide /usr with Corral's programs, for a kernel without overlay file systems. */
export function systemMounts(nodeDir: string): readonly Mount[] {
  const [sandboxDir, root] = [join(nodeDir, 'inside'), join(nodeDir, 'root')];
  const programs = ['/usr/bin', '/usr/sbin']
    .filter((dir) => existsSync(sandboxDir + dir))
    .flatMap((dir) => readdirSync(sandboxDir + dir).map((name) => `${dir}/${name}`))
    .filter((path) => existsSync(path));
  return [
    bindReadOnly('/usr', join(root, 'usr'), true),
    ...programs.map((path) => bindReadOnly(sandboxDir + path, root + path)),
  ];
}

/**
 * Returns the mounts for Corral's programs, the Node.js binary, and the modules that they import.
 * The rest of the installation directory is not exposed.
 */
function prepareCodeMounts(
  { programs, nodeBinary }: RootPlan,
  runtimeDirPath: string,
  sandboxDir: string,
): { readonly programPaths: ProgramPaths; readonly mounts: readonly Mount[] } {
  const programPaths: Record<string, string> = {};
  const sourcesByTarget = new Map<string, string>();
  for (const [name, file] of Object.entries(programs)) {
    // Mount the program's top-level directory, and node_modules if there is one above the program. A program
    // without one is a self-contained bundle.
    const modulesRoot = findModulesRoot(file);
    const base = modulesRoot ?? dirname(dirname(file));
    const [topDir = ''] = relative(base, file).split(sep);
    for (const subdir of modulesRoot === undefined ? [topDir] : new Set(['node_modules', topDir])) {
      sourcesByTarget.set(join('code', subdir), join(base, subdir));
    }
    programPaths[name] = join(runtimeDir, 'code', relative(base, file));
  }
  for (const subdir of [...sourcesByTarget.keys(), 'dev']) {
    mkdirSync(join(sandboxDir, 'own', subdir), { recursive: true });
  }
  touch(join(sandboxDir, 'own', 'node'));
  return {
    programPaths,
    mounts: [
      bindReadOnly(nodeBinary, join(runtimeDirPath, 'node')),
      ...[...sourcesByTarget].map(([subdir, from]) =>
        bindReadOnly(from, join(runtimeDirPath, subdir)),
      ),
    ],
  };
}

/**
 * Returns a mount for Node's shared libraries, if the host's Node is a shared build. Such a build looks for
 * them in `lib` beside its binary. Libraries in /usr/lib need no mount, because the sandbox already sees
 * them.
 */
function prepareNodeLibraryMounts(
  { nodeBinary }: RootPlan,
  sandboxDir: string,
  root: string,
): readonly Mount[] {
  const libDir = join(nodeBinary, '../../lib');
  if (libDir.startsWith('/usr/lib') || !existsSync(libDir)) return [];
  if (!readdirSync(libDir).some((name) => name.startsWith('libnode.so'))) return [];
  mkdirSync(join(sandboxDir, 'own', 'lib'), { recursive: true });
  return [bindReadOnly(libDir, join(ensureDirInRoot(root, runtimeDir), 'lib'))];
}

/**
 * Returns the mount for the real etcd binary, if the node uses one. The path on the node is fixed, because
 * the binary can be anywhere on the host.
 */
function prepareEtcdMount({ etcd }: RootPlan, sandboxDir: string, root: string): readonly Mount[] {
  if (etcd === undefined) return [];
  touch(join(sandboxDir, 'own', relative(runtimeDir, etcdPathOnNode.process)));
  return [bindReadOnly(etcd, join(root, etcdPathOnNode.process))];
}

function findModulesRoot(file: string): string | undefined {
  for (let dir = dirname(file); dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, 'node_modules', '@corral', 'kit'))) return dir;
  }
  return undefined;
}
