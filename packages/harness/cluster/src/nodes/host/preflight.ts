// The checks that run before a process cluster is created: the platform, free addresses and disk
// space. The first check that fails throws an error, which names the conflicting process if there
// is one.
import { once } from 'node:events';
import { statfsSync } from 'node:fs';
import { createServer } from 'node:net';
import {
  ClusterError,
  advise,
  findWildcardConflict,
  isOutOfDescriptors,
  retryWhileAddressInUse,
  systemClock,
  systemErrorCode,
  unbracketHost,
} from '@corral/kit';
import { checkCentralNodes } from '../../model/planner/check-central-nodes.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { nodeUrls } from '../../model/store-settings/store-urls.js';
import { planToSpec, suggestUp } from '../../model/planner/up-command.js';
import { findListenerOwner } from './socket-owner.js';
import type { SocketOwner } from './socket-owner.js';
import { linuxRemedies } from '../../model/plan/bare-limits.js';
import { currentUrls } from '../../model/store-settings/observed-store.js';

const freeBytesMin = 256 * 1024 * 1024;
/** How long another Corral command may bind a port while it looks for free ones. */
const probeTimeoutMs = 200;

type HostSystem = {
  readonly platform: string;
  freeBytes(path: string): number;
};

export const currentSystem: HostSystem = {
  platform: process.platform,
  freeBytes(path) {
    const { bavail, bsize } = statfsSync(path);
    return bavail * bsize;
  },
};

/**
 * Runs the checks and returns a one-line summary for the user. Throws ClusterError
 * E_UNSUPPORTED_SYSTEM, E_DISK_LOW, E_PORT_TAKEN, E_CONFIG or E_CLOUD_CONFIG.
 */
export async function preflight(
  plan: ClusterPlan,
  home: string,
  system: HostSystem = currentSystem,
): Promise<string> {
  if (system.platform !== 'linux' && plan.portBlock === undefined) {
    throw new ClusterError(
      'E_UNSUPPORTED_SYSTEM',
      `process nodes need Linux (or WSL2); this is ${system.platform === 'darwin' ? 'macOS' : system.platform}`,
      { remedies: linuxRemedies },
    );
  }
  const availableBytes = system.freeBytes(home);
  if (availableBytes < freeBytesMin) {
    throw new ClusterError(
      'E_DISK_LOW',
      `only ${Math.round(availableBytes / 1048576)} MiB free in the directory for ` +
        `clusters (${home}), ${freeBytesMin / 1048576} MiB required`,
      {
        remedies: [
          'corral gc  # removes leftovers of old clusters',
          suggestUp(planToSpec(plan), { prefix: 'CORRAL_HOME=ELSEWHERE ' }),
        ],
      },
    );
  }
  checkCentralNodes(plan);
  let portCount = 0;
  for (const node of plan.nodes) portCount += await requirePorts(node, '. Nothing was created');
  await requireDiscoveryPort('127.0.0.1', plan.discoveryPort);
  return `node ${process.versions.node} · ${Math.round(availableBytes / 2 ** 30)} GiB free · ${portCount + 1} ports free`;
}

/**
 * Returns the number of ports checked. If the node's etcd cannot listen on one of its URLs, throws
 * a ClusterError whose message ends with `messageSuffix`.
 */
export async function requirePorts(node: NodePlan, messageSuffix = ''): Promise<number> {
  const { client, peer } = node.observedSettings === undefined ? nodeUrls(node) : currentUrls(node);
  const urls = [...client, ...peer].map((url) => new URL(url));
  for (const { hostname, port } of urls) {
    await requireNodePort(unbracketHost(hostname), Number(port), messageSuffix);
  }
  return urls.length;
}

export function isPortFree(host: string, port: number): Promise<boolean> {
  return bindBriefly(host, port).then(
    () => true,
    () => false,
  );
}

/** Throws ClusterError E_PORT_TAKEN if the discovery service cannot listen at this address. */
export async function requireDiscoveryPort(host: string, port: number): Promise<void> {
  const failure = await findListenFailure(host, port);
  if (failure === undefined) return;
  const { error, owner } = failure;
  const ownerText =
    owner === undefined ? error.message : `in use by "${owner.name}", pid ${owner.pid}`;
  throw new ClusterError(
    'E_PORT_TAKEN',
    `the cluster's discovery service needs ${host}:${port}: ${ownerText}`,
    {
      details: { host, port, pid: owner?.pid },
      remedies: [owner === undefined ? 'free the port' : `stop pid ${owner.pid}`],
    },
  );
}

async function requireNodePort(host: string, port: number, messageSuffix: string): Promise<void> {
  const failure = await findListenFailure(host, port);
  if (failure === undefined) return;
  const { error, owner } = failure;
  if (systemErrorCode(error) === 'EACCES') {
    throw new ClusterError(
      'E_PORT_TAKEN',
      `port ${port} needs root: ${error.message}${messageSuffix}`,
      {
        remedies: ['use port 1024 or higher in the cloud-config'],
      },
    );
  }
  if (systemErrorCode(error) === 'EADDRNOTAVAIL') {
    throw new ClusterError(
      'E_CONFIG',
      `${host} is not an address of this machine${messageSuffix}`,
      {
        details: { host, port },
        remedies: ['use $private_ipv4 or 0.0.0.0 in the cloud-config'],
      },
    );
  }
  const ownerText = owner === undefined ? 'another process' : `"${owner.name}", pid ${owner.pid}`;
  throw new ClusterError(
    'E_PORT_TAKEN',
    `Port ${port} is in use by ${ownerText}: cannot listen on ${host}:${port}${messageSuffix}`,
    {
      details: { host, port, pid: owner?.pid },
      remedies: [
        ...(owner === undefined ? [] : ([`stop pid ${owner.pid}`] as const)),
        advise('use another port in the cloud-config', 'free the port, or use --runtime docker'),
      ],
    },
  );
}

type ListenFailure = { readonly error: Error; readonly owner: SocketOwner | undefined };

/** Returns why the address cannot be bound, or undefined if it is free. */
async function findListenFailure(host: string, port: number): Promise<ListenFailure | undefined> {
  const deadline = systemClock.now() + probeTimeoutMs;
  try {
    await retryWhileAddressInUse(() => bindBriefly(host, port), systemClock, deadline);
    return undefined;
  } catch (error) {
    if (!(error instanceof Error) || isOutOfDescriptors(error)) throw error;
    return { error, owner: findListenerOwner(host, port) };
  }
}

async function bindBriefly(host: string, port: number): Promise<void> {
  const conflict = await findWildcardConflict(port);
  if (conflict !== undefined) throw conflict;
  const server = createServer();
  await once(server.listen({ host, port }), 'listening');
  await once(server.close(), 'close');
}
