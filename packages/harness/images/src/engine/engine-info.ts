// Reads `docker info`, and concludes from it where the daemon runs.
import { release } from 'node:os';
import type { Engine } from './engine.js';
import { needsVm } from './host-system.js';

/** The fields of `docker info` that Corral uses. dockerode's types omit them. */
export type EngineInfo = {
  readonly DockerRootDir: string;
  readonly CgroupDriver?: string;
  readonly CgroupVersion?: string;
  readonly DriverStatus?: readonly (readonly string[])[] | null;
  readonly KernelVersion?: string;
  readonly NCPU?: number;
  readonly MemTotal?: number;
  readonly OperatingSystem?: string;
  readonly SecurityOptions?: readonly string[] | null;
};

/**
 * Caches `docker info` for each client. The daemon runs several programs for each such request, and the
 * fields do not change while the daemon runs.
 */
const infoCache = new WeakMap<Engine['docker'], EngineInfo>();

export async function readEngineInfo({ docker }: Pick<Engine, 'docker'>): Promise<EngineInfo> {
  const info = infoCache.get(docker) ?? ((await docker.info()) as EngineInfo);
  infoCache.set(docker, info);
  return info;
}

/**
 * Whether the daemon runs in a virtual machine, with its own file system and networks. On WSL2, Docker
 * Desktop and Rancher Desktop have the same kernel as the host, so they can only be recognized by name.
 */
export function runsInVm(info: EngineInfo): boolean {
  const { OperatingSystem: system = '', KernelVersion: kernel = release() } = info;
  if (needsVm() || /^(Docker|Rancher) Desktop/.test(system)) return true;
  return parseKernelSeries(kernel) !== parseKernelSeries(release());
}

/**
 * Whether the daemon runs in rootless mode. A rootless daemon shares the host's file system, but has a
 * network namespace of its own.
 */
export function isRootless({ SecurityOptions: options }: EngineInfo): boolean {
  return options?.includes('name=rootless') === true;
}

/**
 * Whether the daemon keeps its images in containerd's image store, which is the default in Docker 29 and
 * Docker Desktop. That store holds each layer twice: as an archive, and unpacked.
 */
export function usesContainerdStore({ DriverStatus: status }: EngineInfo): boolean {
  return status?.some(([, value]) => value === 'io.containerd.snapshotter.v1') === true;
}

/** Returns the MAJOR.MINOR part of a kernel version. The rest is dropped, because Docker may reformat it. */
function parseKernelSeries(version: string): string | undefined {
  return /^\d+\.\d+/.exec(version)?.[0];
}
