// Derives a node's role and URLs from the etcd process that runs on it. They differ from the plan
// once an operator has reconfigured the node, for example with a drop-in. Does no I/O.
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { withMarkerVariables } from '@corral/kit';
import { currentRole, isCentral } from '@corral/check/cluster-view';
import type { NodePlan, NodeUrls, Role } from '../plan/cluster-plan.js';
import { storeVariables } from './store-settings.js';
import type { Variables } from './store-settings.js';
import { listenUrls, mapLocalHosts, nodeUrls } from './store-urls.js';

/** How an etcd process was started. */
type StoreCommand = {
  /** The command line, including the program. */
  readonly args: readonly string[];
  /** The environment variables, each as NAME=VALUE. */
  readonly environment: readonly string[];
  /** The lines of the file that `--config-file` names. */
  readonly configLines: readonly string[];
};

export type StoreProcess = StoreCommand & {
  /** Which of the directories `member` and `proxy` exist in the data directory. */
  readonly dataDirs: readonly string[];
};

type NodeLayout = {
  /** Whether a server that listens on localhost can only be reached from inside the node. */
  readonly hasOwnLoopback: boolean;
  /** Translates a path in the process's settings to the node's file system. */
  readonly toNodePath?: (path: string) => string;
};

const clientUrlsVariable = 'ETCD_LISTEN_CLIENT_URLS';
const peerUrlsVariable = 'ETCD_LISTEN_PEER_URLS';
const dirVariables = ['ETCD_DATA_DIR', 'ETCD_WAL_DIR'];

/** Whether the program is an etcd server or Node.js, as opposed to a shell or another wrapper. */
export function isStoreProgram([program = '']: readonly string[]): boolean {
  return /^(etcd|node)/.test(basename(program));
}

/** Returns the value of a flag such as `data-dir`. As in etcd, a config file hides all other settings. */
export function readStoreSetting(command: StoreCommand, flag: string): string {
  const { args, environment, configLines } = command;
  if (configLines.length > 0) {
    const line = configLines.findLast((candidate) => candidate.startsWith(`${flag}:`)) ?? '';
    return /:\s*["']?([^"'\s]*)/.exec(line)?.[1] ?? '';
  }
  const index = args.findLastIndex((arg) => /^--?([\w-]+)/.exec(arg)?.[1] === flag);
  if (index >= 0) return args[index]?.split(/=(.*)/s)[1] ?? args[index + 1] ?? '';
  const prefix = `ETCD_${flag.toUpperCase().replaceAll('-', '_')}=`;
  return environment.findLast((entry) => entry.startsWith(prefix))?.slice(prefix.length) ?? '';
}

/**
 * Returns `central` if the etcd process is a member, and `worker` if it is a proxy. Returns undefined while
 * the process has not yet decided, as during discovery.
 */
export function findStoreRole(store: StoreProcess): Role | undefined {
  if (isGateway(store)) return 'worker';
  // Check the data directory before `--proxy`, because etcd lets the directory's contents override the flag.
  const [dir, otherDir] = store.dataDirs;
  if (otherDir !== undefined) return undefined;
  if (dir !== undefined) return dir === 'member' ? 'central' : 'worker';
  return ['', 'off'].includes(readStoreSetting(store, 'proxy')) ? undefined : 'worker';
}

/**
 * Returns the node's plan with a record of how the running etcd differs from it, in role or in settings.
 * Returns `node` itself if its record is up to date.
 */
export function withObservedStore(
  node: NodePlan,
  store: StoreProcess,
  layout: NodeLayout,
): NodePlan {
  const { observedRole: _role, observedSettings: _settings, ...planned } = node;
  const role = findStoreRole(store) ?? currentRole(node);
  const settings = readSettings(store, layout);
  const observed: NodePlan = {
    ...planned,
    ...(role !== node.role && { observedRole: role }),
    ...(!matchesPlan(node, settings, role) && {
      observedSettings: withReachableUrls(settings, node, layout),
    }),
  };
  const isRecorded =
    observed.observedRole === node.observedRole &&
    isDeepStrictEqual(observed.observedSettings, node.observedSettings);
  return isRecorded ? node : observed;
}

/** Like `nodeUrls`, but for the node's etcd as it runs now, or last ran. */
export function currentUrls(node: NodePlan): NodeUrls {
  const { observedSettings, address } = node;
  const urls =
    observedSettings === undefined
      ? nodeUrls(node)
      : listenUrls(new Map(Object.entries(observedSettings)), address);
  return isCentral(node) ? urls : { client: urls.client, peer: [] };
}

/** Points an operator's etcdctl on the node at the URL that its etcd has now. */
export function etcdctlVariables(node: NodePlan): Readonly<Record<string, string>> {
  const [url] = currentUrls(node).client;
  return url === undefined ? {} : withMarkerVariables({ ETCDCTL_ENDPOINTS: url });
}

export function currentClientPorts(node: NodePlan): readonly number[] {
  return [...new Set(currentUrls(node).client.map((url) => Number(new URL(url).port)))];
}

/** Returns the directories that the node's etcd uses now, or last used. */
export function currentDataDirs(node: NodePlan): {
  readonly dataDir: string;
  readonly walDir: string | undefined;
} {
  const { observedSettings } = node;
  const variables =
    observedSettings === undefined
      ? storeVariables(node)
      : new Map(Object.entries(observedSettings));
  return {
    dataDir: variables?.get('ETCD_DATA_DIR') ?? '/var/lib/etcd2',
    walDir: variables?.get('ETCD_WAL_DIR'),
  };
}

function isGateway({ args }: StoreCommand): boolean {
  return ['gateway', 'grpc-proxy'].includes(args[1] ?? '');
}

/** Returns the listen URLs and directories of an etcd process, by variable name. Omits empty settings. */
function readSettings(store: StoreCommand, { toNodePath }: NodeLayout): Variables {
  const read = (variable: string): string =>
    readStoreSetting(store, variable.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-'));
  const clientUrls = isGateway(store)
    ? `http://${readStoreSetting(store, 'listen-addr') || 'localhost:23790'}`
    : read(clientUrlsVariable);
  const entries: readonly (readonly [string, string])[] = [
    [clientUrlsVariable, clientUrls],
    [peerUrlsVariable, read(peerUrlsVariable)],
    ...dirVariables.map((name) => [name, toNodePath?.(read(name)) ?? read(name)] as const),
  ];
  return new Map(entries.filter(([, value]) => value !== ''));
}

function matchesPlan(node: NodePlan, settings: Variables, role: Role): boolean {
  const planned = storeVariables(node);
  const [urls, plannedUrls] = [listenUrls(settings, node.address), nodeUrls(node)];
  const hasPlannedMember =
    isDeepStrictEqual(urls.peer, plannedUrls.peer) &&
    dirVariables.every((name) => settings.get(name) === planned?.get(name));
  return (
    isDeepStrictEqual(urls.client, plannedUrls.client) && (role === 'worker' || hasPlannedMember)
  );
}

/**
 * Keeps only the valid URLs that lead to the node itself. Corral sends requests to them, and a wrong
 * drop-in may name a real server.
 */
function withReachableUrls(
  settings: Variables,
  { address }: NodePlan,
  { hasOwnLoopback }: NodeLayout,
): Readonly<Record<string, string>> {
  const isReachable = (url: string): boolean => {
    if (!/^https?:\/\/[^/@]+:\d+$/.test(url) || !URL.canParse(url)) return false;
    if (hasOwnLoopback && ['localhost', '127.0.0.1'].includes(new URL(url).hostname)) return false;
    return new URL(mapLocalHosts(url, address)).hostname === address;
  };
  const filterUrls = (list: string): string =>
    list
      .split(',')
      .map((url) => url.trim())
      .filter(isReachable)
      .join();
  return Object.fromEntries(
    [...settings].map(([name, value]) => [
      name,
      name.endsWith('_URLS') ? filterUrls(value) : value,
    ]),
  );
}
