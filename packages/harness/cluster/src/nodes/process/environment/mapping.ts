// Maps a node's addresses, paths and programs to the host. Only runtime values are mapped, and the
// user's files stay unchanged.
// - 0.0.0.0, localhost and 127.0.0.1 become the node's loopback address.
// - Absolute paths are resolved under the node's root.
// - Programs are looked up in the development code, the node's root, Corral's programs and the
//   host, in that order.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Hint } from '@corral/kit';
import { UnitError, resolveInRoot } from '@corral/units';
import { sourceMapsOption } from '../../../model/installation/code-files.js';
import type { ProgramPaths } from '../../../model/installation/installation.js';
import { nameFlag } from '../../../model/status/missing-nodes.js';
import { mapLocalHosts } from '../../../model/store-settings/store-urls.js';
import { findEscapingLink, toHostPath } from './node-paths.js';

const urlVariables = new Set([
  'ETCD_LISTEN_CLIENT_URLS',
  'ETCD_LISTEN_PEER_URLS',
  'ETCD_ADVERTISE_CLIENT_URLS',
  'ETCD_INITIAL_ADVERTISE_PEER_URLS',
  'ETCD_INITIAL_CLUSTER',
  'FLANNELD_ETCD_ENDPOINTS',
]);
const pathVariables = /^(ETCD|DISC)_(\w+_)?DIR$|_FILE$/;
/** Variables that the runtime sets to a host path, so they must not be mapped. */
const hostPathVariables = new Set(['SSL_CERT_FILE']);

type NodeLocation = {
  readonly address: string;
  readonly root: string;
  /** The address of the client proxy, which the member advertises to clients. (plan/client-proxy-addresses.ts) */
  readonly proxyAddress?: string | undefined;
};

/**
 * Maps the URLs and paths in a program's environment. `cwd` is its working directory. Throws
 * UnitError if a symlink points outside the node.
 */
export function mapEnvironment(
  environment: Readonly<Record<string, string>>,
  { address, root, proxyAddress }: NodeLocation,
  cwd = root,
): Record<string, string> {
  const mapped = advertiseClientProxy(mapAddresses(environment, address), {
    address,
    proxyAddress,
  });
  for (const [name, value] of Object.entries(mapped)) {
    if (!pathVariables.test(name) || hostPathVariables.has(name) || value === '') continue;
    const path = toHostPath(root, cwd, value);
    if (name.endsWith('_DIR')) rejectEscapingLinks(root, resolve(cwd, path));
    mapped[name] = path;
  }
  return mapped;
}

/**
 * Throws UnitError if a symlink in `dir` points outside the node. `toHostPath` only resolves the symlinks on
 * the way to `dir`. Corral's servers open the files inside it directly, so the host would follow a symlink
 * there that points outside the node.
 */
function rejectEscapingLinks(root: string, dir: string): void {
  const escape = findEscapingLink(root, dir);
  if (escape === undefined) return;
  const { link, to: target } = escape;
  throw new UnitError(
    'E_UNIT_START',
    `${link} is a symlink to ${target}, which is outside the node, because the node's servers ` +
      'run on the host. Replace it with a directory or a relative symlink',
  );
}

/**
 * Returns the environment for a Corral program that a unit runs on the host. Only the ETCD_,
 * ETCDCTL_ and DISC_ variables come from the unit's `environment`. The rest come from `base`,
 * because variables such as NODE_OPTIONS would let a unit affect the host.
 */
export function builtinEnvironment(
  environment: Readonly<Record<string, string>>,
  base: Readonly<Record<string, string>>,
): Record<string, string> {
  const isOption = ([name]: readonly [string, string]): boolean =>
    /^(ETCD|ETCDCTL|DISC)_/.test(name);
  return Object.fromEntries([
    ...Object.entries(base).filter((entry) => !isOption(entry)),
    ...Object.entries(environment).filter(isOption),
  ]);
}

export function mapAddresses(
  environment: Readonly<Record<string, string>>,
  address: string,
): Record<string, string> {
  const mapped = { ...environment };
  for (const name of urlVariables) {
    const value = mapped[name];
    if (value === undefined) continue;
    // Remove duplicates. The node's address and 127.0.0.1 map to the same URL, on which etcd can listen only
    // once.
    mapped[name] = [...new Set(mapLocalHosts(value, address).split(','))].join();
  }
  return mapped;
}

/**
 * Makes a member advertise its client proxy's address. Otherwise a client that reads the member
 * list would connect directly and bypass injected faults. https URLs are left unchanged, because
 * the certificate is for the node's own address.
 */
export function advertiseClientProxy(
  environment: Readonly<Record<string, string>>,
  { address, proxyAddress }: Pick<NodeLocation, 'address' | 'proxyAddress'>,
): Record<string, string> {
  const name = 'ETCD_ADVERTISE_CLIENT_URLS';
  // If the variable is unset and discovery is used, take the listen URLs, which the member then advertises.
  const usesDiscovery = (environment['ETCD_DISCOVERY'] ?? '') !== '';
  const advertisedUrls =
    environment[name] ?? (usesDiscovery ? environment['ETCD_LISTEN_CLIENT_URLS'] : undefined);
  if (proxyAddress === undefined || advertisedUrls === undefined) return { ...environment };
  return {
    ...environment,
    [name]: advertisedUrls.replaceAll(`http://${address}:`, `http://${proxyAddress}:`),
  };
}

/**
 * Translates the addresses and paths in a Corral server's flags from the node to the host. Each
 * flag is treated like its ETCD_ environment variable.
 */
export function mapFlags(
  args: readonly string[],
  location: NodeLocation,
  cwd = location.root,
): string[] {
  const mapValue = (flag: string, value: string): string => {
    const name = `ETCD_${flag.replace(/^--?/, '').replaceAll('-', '_').toUpperCase()}`;
    return mapEnvironment({ [name]: value }, location, cwd)[name] ?? value;
  };
  return args.map((arg, index) => {
    const [, flag, value] = /^(--?[\w-]+)=(.*)$/s.exec(arg) ?? [];
    if (flag !== undefined && value !== undefined) return `${flag}=${mapValue(flag, value)}`;
    const previousArg = args[index - 1] ?? '';
    return /^--?[\w-]+$/.test(previousArg) ? mapValue(previousArg, arg) : arg;
  });
}

/**
 * Adds a server's default data directory and, for etcd, its default localhost URLs as explicit
 * flags, so that `mapFlags` translates them too. The default directory needs this because its name
 * may contain a path or be a symlink.
 */
export function withDefaultFlags(
  args: readonly string[],
  path: string,
  environment: Readonly<Record<string, string>>,
): readonly string[] {
  const getSetting = (flag: string, prefix = 'ETCD'): string => {
    const index = args.findLastIndex((arg) => /^--?([\w-]+)/.exec(arg)?.[1] === flag);
    const [, value = index < 0 ? '' : args[index + 1]] = (args[index] ?? '').split(/=(.*)/s);
    return value || (environment[`${prefix}_${flag.toUpperCase().replaceAll('-', '_')}`] ?? '');
  };
  if (basename(path) !== 'etcd2') {
    const hasDataDir = getSetting('data-dir', 'DISC') !== '';
    return hasDataDir ? args : [...args, '--data-dir', 'discovery.data'];
  }
  const name = getSetting('name') || 'default';
  const clientUrls = 'http://localhost:2379,http://localhost:4001';
  const peerUrls = ['http://localhost:2380', 'http://localhost:7001'];
  const defaultFlags: string[] = [];
  /** Adds a group of defaults that depend on each other, unless one of them is already set. */
  const addDefaults = (values: Readonly<Record<string, string>>): void => {
    if (Object.keys(values).some((flag) => getSetting(flag) !== '')) return;
    for (const [flag, value] of Object.entries(values)) defaultFlags.push(`--${flag}`, value);
  };
  addDefaults({ 'data-dir': `${name}.etcd` });
  addDefaults({ 'listen-client-urls': clientUrls, 'advertise-client-urls': clientUrls });
  const isProxy = !['', 'off'].includes(getSetting('proxy'));
  const usesDiscovery = getSetting('discovery') !== '' || getSetting('discovery-srv') !== '';
  if (!isProxy && !usesDiscovery) {
    addDefaults({
      'listen-peer-urls': peerUrls.join(),
      'initial-advertise-peer-urls': peerUrls.join(),
      'initial-cluster': peerUrls.map((url) => `${name}=${url}`).join(),
    });
  }
  return [...args, ...defaultFlags];
}

/**
 * Returns the directory for development code, which is built from a working tree and overrides the
 * installed programs. That code runs on the host, so the directory is kept outside the node's root,
 * where no cloud-config or unit can write.
 */
export function nodeDevDir(root: string): string {
  return join(dirname(root), 'dev');
}

/**
 * Returns a warning for each program in the node's /usr/lib/corral/dev. Container nodes load
 * development code from there, but process nodes ignore it. A cloud-config, a unit or an older
 * Corral may have put it there.
 */
export function ignoredCodeWarnings(
  root: string,
  programs: ProgramPaths,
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

const serverNames = new Set(['etcd2', 'discovery-service']);

/**
 * Whether the command starts one of Corral's servers. These run on the host instead of in the sandbox,
 * because they hold a pipe to the daemon. `etcd2 backup` is not a server.
 */
export function isBuiltinServer(
  path: string,
  root: string,
  programs: ProgramPaths,
  args: readonly string[] = [],
): boolean {
  return (
    serverNames.has(basename(path)) &&
    args[0] !== 'backup' &&
    isBuiltinProgram(path, root, programs)
  );
}

/** Whether `path` names one of Corral's programs that the node has not replaced with its own file. */
export function isBuiltinProgram(path: string, root: string, programs: ProgramPaths): boolean {
  return programs[basename(path)] !== undefined && !existsSync(resolveInRoot(root, path));
}

/**
 * Returns the host file and the leading arguments that run the node's program `path`, or undefined if it does
 * not exist. `nodeOptions` are passed to Node.js if the program is one of Corral's.
 */
export function resolveExecutable(
  path: string,
  root: string,
  programs: ProgramPaths,
  nodeBinary: string,
  nodeOptions: readonly string[] = [],
): { readonly file: string; readonly words: readonly string[] } | undefined {
  const builtinFile = programs[basename(path)];
  const devFile = join(nodeDevDir(root), `${basename(path)}.mjs`);
  if (builtinFile !== undefined && existsSync(devFile))
    return { file: nodeBinary, words: [...nodeOptions, sourceMapsOption, devFile] };
  const nodeFile = resolveInRoot(root, path);
  if (existsSync(nodeFile)) return { file: nodeFile, words: [] };
  if (builtinFile !== undefined) return { file: nodeBinary, words: [...nodeOptions, builtinFile] };
  return existsSync(path) ? { file: path, words: [] } : undefined;
}
