// The meaning of a node's environment on this machine. On values only; the user's files stay as they
// are. A node's 0.0.0.0, localhost and 127.0.0.1 are its own loopback address, its absolute paths lie
// below its root, and its programs are looked up there (in code from a working tree first), then
// among ours, then on the machine.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Hint } from '@corral/kit';
import { UnitError, resolveInRoot } from '@corral/units';
import type { OwnPrograms } from '../../../model/programs/installation.js';
import { nameFlag } from '../../../model/status/missing.js';
import { mapUrls } from '../../../model/store-settings/store-urls.js';
import { findWayOut, pathHere } from './node-paths.js';

const urlVariables = new Set([
  'ETCD_LISTEN_CLIENT_URLS',
  'ETCD_LISTEN_PEER_URLS',
  'ETCD_ADVERTISE_CLIENT_URLS',
  'ETCD_INITIAL_ADVERTISE_PEER_URLS',
  'ETCD_INITIAL_CLUSTER',
  'FLANNELD_ETCD_ENDPOINTS',
]);
const pathVariables = /^(ETCD|DISC)_(\w+_)?DIR$|_FILE$/;
/** Set by the runtime; a path of this machine, not of the node. */
const ownVariables = new Set(['SSL_CERT_FILE']);

/** Where a node is on this machine. */
type Place = {
  readonly address: string;
  readonly root: string;
  /** By which its clients are to dial its member. (plan/doors.ts) */
  readonly door?: string | undefined;
};

/** `folder`: that in which the program is started. Throws UnitError where a link leads out of the node. */
export function mapEnvironment(
  environment: Readonly<Record<string, string>>,
  { address, root, door }: Place,
  folder = root,
): Record<string, string> {
  const mapped = tellDoor(mapAddresses(environment, address), { address, door });
  for (const [name, value] of Object.entries(mapped)) {
    if (!pathVariables.test(name) || ownVariables.has(name) || value === '') continue;
    const path = pathHere(root, folder, value);
    if (name.endsWith('_DIR')) checkFolder(root, resolve(folder, path));
    mapped[name] = path;
  }
  return mapped;
}

/** Links to folders are followed by `pathHere`; what is in a folder our servers open by themselves. */
function checkFolder(root: string, folder: string): void {
  const found = findWayOut(root, folder);
  if (found === undefined) return;
  const { link, to } = found;
  throw new UnitError(
    'E_UNIT_START',
    `${link} is a symlink to ${to}, which is outside the node, because the node's servers ` +
      'run on the host. Replace it with a directory or a relative symlink',
  );
}

/**
 * The environment of programs of ours that run on this machine: the options that a unit gives them. All else, such
 * as NODE_OPTIONS, would act on the machine; there the node's own values count.
 */
export function ownEnvironment(
  environment: Readonly<Record<string, string>>,
  base: Readonly<Record<string, string>>,
): Record<string, string> {
  const isOption = ([name]: readonly [string, string]): boolean =>
    /^(ETCD|ETCDCTL|DISC)_/.test(name);
  return Object.fromEntries([
    ...Object.entries(base).filter((one) => !isOption(one)),
    ...Object.entries(environment).filter(isOption),
  ]);
}

/** Gives a node's URLs their meaning; all else stays. */
export function mapAddresses(
  environment: Readonly<Record<string, string>>,
  address: string,
): Record<string, string> {
  const mapped = { ...environment };
  for (const name of urlVariables) {
    const value = mapped[name];
    if (value !== undefined) mapped[name] = mapUrls(value, address);
  }
  return mapped;
}

/**
 * A member tells its clients its door, so that one that asks for the members does not get past the faults between
 * them. A certificate names the node itself: with https that is what it goes on to tell.
 */
export function tellDoor(
  environment: Readonly<Record<string, string>>,
  { address, door }: Pick<Place, 'address' | 'door'>,
): Record<string, string> {
  const name = 'ETCD_ADVERTISE_CLIENT_URLS';
  // With discovery it may be left out: a member then tells where it listens.
  const isFound = (environment['ETCD_DISCOVERY'] ?? '') !== '';
  const told = environment[name] ?? (isFound ? environment['ETCD_LISTEN_CLIENT_URLS'] : undefined);
  if (door === undefined || told === undefined) return { ...environment };
  return { ...environment, [name]: told.replaceAll(`http://${address}:`, `http://${door}:`) };
}

/**
 * The words of our own servers, which run on this machine: a flag means what the variable of its name
 * does.
 */
export function mapFlags(words: readonly string[], node: Place, folder = node.root): string[] {
  const mapValue = (flag: string, value: string): string => {
    const name = `ETCD_${flag.replace(/^--?/, '').replaceAll('-', '_').toUpperCase()}`;
    return mapEnvironment({ [name]: value }, node, folder)[name] ?? value;
  };
  return words.map((word, index) => {
    const [, flag, value] = /^(--?[\w-]+)=(.*)$/s.exec(word) ?? [];
    if (flag !== undefined && value !== undefined) return `${flag}=${mapValue(flag, value)}`;
    const before = words[index - 1] ?? '';
    return /^--?[\w-]+$/.test(before) ? mapValue(before, word) : word;
  });
}

/**
 * Says what a server of ours would take by default, so that it means the node, too: a folder for data whose
 * name may be a path or a link, and addresses of the store on localhost.
 */
export function withDefaults(
  words: readonly string[],
  path: string,
  environment: Readonly<Record<string, string>>,
): readonly string[] {
  const told = (flag: string, prefix = 'ETCD'): string => {
    const at = words.findLastIndex((word) => /^--?([\w-]+)/.exec(word)?.[1] === flag);
    const [, value = at < 0 ? '' : words[at + 1]] = (words[at] ?? '').split(/=(.*)/s);
    return value || (environment[`${prefix}_${flag.toUpperCase().replaceAll('-', '_')}`] ?? '');
  };
  if (basename(path) !== 'etcd2') {
    const isTold = told('data-dir', 'DISC') !== '';
    return isTold ? words : [...words, '--data-dir', 'discovery.data'];
  }
  const name = told('name') || 'default';
  const clients = 'http://localhost:2379,http://localhost:4001';
  const peers = ['http://localhost:2380', 'http://localhost:7001'];
  const usual: string[] = [];
  /** Those that depend on each other are left alone where one is told. */
  const fill = (values: Readonly<Record<string, string>>): void => {
    if (Object.keys(values).some((flag) => told(flag) !== '')) return;
    for (const [flag, value] of Object.entries(values)) usual.push(`--${flag}`, value);
  };
  fill({ 'data-dir': `${name}.etcd` });
  fill({ 'listen-client-urls': clients, 'advertise-client-urls': clients });
  const isProxy = !['', 'off'].includes(told('proxy'));
  const meets = told('discovery') !== '' || told('discovery-srv') !== '';
  if (!isProxy && !meets) {
    fill({
      'listen-peer-urls': peers.join(),
      'initial-advertise-peer-urls': peers.join(),
      'initial-cluster': peers.map((url) => `${name}=${url}`).join(),
    });
  }
  return [...words, ...usual];
}

/**
 * Where code from a working tree lies, which goes before everything else. It is run on this machine, and
 * so lies beside the node's own files, where no cloud-config and no unit can write.
 */
export function devFolderOf(root: string): string {
  return join(dirname(root), 'dev');
}

/** Programs that lie where containers have such code: a cloud-config, a unit or an older Corral put them there. */
export function codeNotRun(
  root: string,
  programs: OwnPrograms,
  cluster: string,
): readonly string[] {
  return Object.keys(programs)
    .map((name) => ({ name, path: `/usr/lib/corral/dev/${name}.mjs` }))
    .filter(({ path }) => existsSync(resolveInRoot(root, path)))
    .map(
      ({ name, path }): Hint =>
        `${path} is ignored; to run your own code on a node: corral dev ${name}${nameFlag(cluster)}`,
    );
}

const servers = new Set(['etcd2', 'discovery-service']);

/** Our own servers hold the keeper's pipe, and so run on this machine; `etcd2 backup` is no server. */
export function isServer(
  path: string,
  root: string,
  programs: OwnPrograms,
  words: readonly string[] = [],
): boolean {
  return servers.has(basename(path)) && words[0] !== 'backup' && isOwn(path, root, programs);
}

/** Ours, and not replaced by a file of the node. */
export function isOwn(path: string, root: string, programs: OwnPrograms): boolean {
  return programs[basename(path)] !== undefined && !existsSync(resolveInRoot(root, path));
}

export function resolveExecutable(
  path: string,
  root: string,
  programs: OwnPrograms,
  node: string,
): { readonly file: string; readonly words: readonly string[] } | undefined {
  const own = programs[basename(path)];
  const dev = join(devFolderOf(root), `${basename(path)}.mjs`);
  if (own !== undefined && existsSync(dev)) return { file: node, words: [dev] };
  const below = resolveInRoot(root, path);
  if (existsSync(below)) return { file: below, words: [] };
  if (own !== undefined) return { file: node, words: [own] };
  return existsSync(path) ? { file: path, words: [] } : undefined;
}
