// The root file system that programs of a node see: the node's own folder, the machine's /usr below it
// (read-only), and the few files and devices without which programs do not run. What is written here is
// written by this machine, so every path that a unit could have replaced is resolved below the root.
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
import type { OwnPrograms } from '../../../model/programs/installation.js';
import { devFolderOf } from '../environment/mapping.js';
import { etcdInside } from '../../../model/store-settings/etcd-plan.js';
import type { Host } from '../../../model/store-settings/etcd-plan.js';
import type { Mount } from '../../../model/home/mounts.js';
import { link, makeFolder, ownPlace, show, touch } from './places.js';
import { insidePrograms, writeChanged, writePrograms } from './programs.js';

export type RootPlan = {
  /** Holds `root`, the node's own files, and `inside`, what the runtime lays beside them. */
  readonly nodeFolder: string;
  readonly hostname: string;
  readonly address: string;
  /** The lines of the hosts file of the node. */
  readonly hosts: readonly Host[];
  /** The machine's etcd, where that is the node's store. */
  readonly etcd?: string | undefined;
  readonly programs: OwnPrograms;
  readonly nodeBinary: string;
  /** The cluster's certificate authority. */
  readonly authorityFile: string;
};

export type RootMounts = {
  /** Without these there is no root. */
  readonly needed: readonly Mount[];
  /** What a machine may lack. */
  readonly wanted: readonly Mount[];
};

const ownFolders = '/usr /var/log /tmp /home /opt/bin /root /srv /run /mnt /media'.split(' ');
/** Files of the machine's /etc that its programs read; the node's own go before them. */
const systemFiles = (
  'ld.so.cache ld.so.conf ld.so.conf.d alternatives services protocols mime.types ssl/certs ' +
  'ssl/openssl.cnf pki ca-certificates crypto-policies terminfo inputrc bash.bashrc profile ' +
  'login.defs pam.d security'
).split(' ');
const ownMark = '# Written by Corral; without this line the file stays as it is.\n';

/**
 * Makes and refreshes what is not mounted; gives what is. `view` is a folder for programs besides those of
 * the node's units: another installation of Corral may ask for it, and has its code at other places.
 */
export function prepareRoot(plan: RootPlan, view = '.'): RootMounts {
  const root = join(plan.nodeFolder, 'root');
  const folder = join(plan.nodeFolder, 'inside');
  const place = (path: string): string => makeFolder(root, path);
  for (const path of ownFolders) place(path);
  chmodSync(place('/tmp'), 0o1777);
  writeFiles(root, plan);
  const { code, mounts: codeMounts } = layCode(plan, place(ownPlace), folder);
  mkdirSync(join(folder, 'own', 'bin'), { recursive: true });
  layPrograms(join(folder, view), insidePrograms(code));
  writeChanged(join(folder, 'own', 'address'), `${plan.address}\n`);
  if (existsSync(plan.authorityFile)) {
    writeChanged(join(folder, 'own', 'ca.pem'), readFileSync(plan.authorityFile, 'utf8'));
  }
  const own = show(join(folder, 'own'), place(ownPlace));
  const dev = devFolderOf(root);
  mkdirSync(dev, { recursive: true });
  return {
    needed: [
      own,
      show(join(folder, view, 'usr', 'bin'), join(place(ownPlace), 'bin')),
      show(dev, join(place(ownPlace), 'dev')),
      ...codeMounts,
      ...layEtcd(plan, folder, root),
    ],
    wanted: systemFiles.flatMap((path) => borrow(root, path)),
  };
}

function writeFiles(root: string, plan: RootPlan): void {
  writeHosts(root, plan.hosts);
  writeOwn(root, '/etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n');
  if (existsSync('/etc/resolv.conf')) {
    writeOwn(root, '/etc/resolv.conf', readFileSync('/etc/resolv.conf', 'utf8'));
  }
  link('../run', resolveInRoot(root, '/var/run', { followLast: false }));
}

/** Programs that run already read it again. */
export function writeHosts(root: string, hosts: readonly Host[]): void {
  const names = hosts.map(({ name, address }) => `${address} ${name}\n`).join('');
  writeOwn(root, '/etc/hosts', `127.0.0.1 localhost\n::1 localhost\n${names}`);
}

/** A file that somebody else wrote is theirs. */
export function writeOwn(root: string, path: string, text: string): void {
  const place = resolveInRoot(root, path);
  mkdirSync(dirname(place), { recursive: true });
  if (existsSync(place) && !readFileSync(place, 'utf8').startsWith(ownMark)) return;
  writeChanged(place, ownMark + text);
}

/** A file or folder of the machine's /etc, where the node has none. */
function borrow(root: string, path: string): readonly Mount[] {
  const from = `/etc/${path}`;
  if (!existsSync(from)) return [];
  const to = resolveInRoot(root, from);
  const isFolder = statSync(from).isDirectory();
  if (pathExists(to) && !isEmpty(to)) {
    // Certificates of the node's own come on top of those that all trust.
    const bundle = 'ca-certificates.crt';
    const [known, own] = [join(from, bundle), join(to, bundle)];
    if (path === 'ssl/certs' && existsSync(known) && !pathExists(own)) copyFileSync(known, own);
    return [];
  }
  if (isFolder) mkdirSync(to, { recursive: true });
  else touch(to);
  return [show(from, to)];
}

function isEmpty(path: string): boolean {
  const stat = lstatSync(path);
  if (stat.isDirectory()) return readdirSync(path).length === 0;
  return stat.isFile() && stat.size === 0;
}

/** /usr/sbin is a link on some machines; a folder over it would hide all that is there. */
function layPrograms(folder: string, programs: Readonly<Record<string, string>>): void {
  writePrograms(join(folder, 'usr', 'bin'), programs);
  if (!pathExists('/usr/sbin') || lstatSync('/usr/sbin').isSymbolicLink()) return;
  mkdirSync(join(folder, 'usr', 'sbin'), { recursive: true });
  for (const name of Object.keys(programs)) {
    link(`../bin/${name}`, join(folder, 'usr', 'sbin', name));
  }
}

/** /usr with our programs in it, for a kernel without overlays. */
export function systemMounts(nodeFolder: string): readonly Mount[] {
  const [own, root] = [join(nodeFolder, 'inside'), join(nodeFolder, 'root')];
  const programs = ['/usr/bin', '/usr/sbin']
    .filter((folder) => existsSync(own + folder))
    .flatMap((folder) => readdirSync(own + folder).map((name) => `${folder}/${name}`))
    .filter((path) => existsSync(path));
  return [
    show('/usr', join(root, 'usr'), true),
    ...programs.map((path) => show(own + path, root + path)),
  ];
}

/**
 * Our own programs, the node binary that runs them, and the modules that they import: no more of the
 * folder that they are installed in.
 */
function layCode(
  { programs, nodeBinary }: RootPlan,
  place: string,
  folder: string,
): { readonly code: OwnPrograms; readonly mounts: readonly Mount[] } {
  const code: Record<string, string> = {};
  const shown = new Map<string, string>();
  for (const [name, file] of Object.entries(programs)) {
    // Without modules above it a program is one file that needs no other.
    const modules = modulesAbove(file);
    const base = modules ?? dirname(dirname(file));
    const [first = ''] = relative(base, file).split(sep);
    for (const part of modules === undefined ? [first] : new Set(['node_modules', first])) {
      shown.set(join('code', part), join(base, part));
    }
    code[name] = join(ownPlace, 'code', relative(base, file));
  }
  for (const part of [...shown.keys(), 'dev']) {
    mkdirSync(join(folder, 'own', part), { recursive: true });
  }
  touch(join(folder, 'own', 'node'));
  return {
    code,
    mounts: [
      show(nodeBinary, join(place, 'node')),
      ...[...shown].map(([part, from]) => show(from, join(place, part))),
    ],
  };
}

/** It may lie anywhere on the machine. */
function layEtcd({ etcd }: RootPlan, folder: string, root: string): readonly Mount[] {
  if (etcd === undefined) return [];
  touch(join(folder, 'own', relative(ownPlace, etcdInside.process)));
  return [show(etcd, join(root, etcdInside.process))];
}

function modulesAbove(file: string): string | undefined {
  for (let folder = dirname(file); folder !== dirname(folder); folder = dirname(folder)) {
    if (existsSync(join(folder, 'node_modules', '@corral', 'kit'))) return folder;
  }
  return undefined;
}
