// Reads `docker info`, and concludes from it where the daemon runs.
import { release } from 'node:os';
import type { Engine } from './engine.js';
import { needsVm } from './host-system.js';

/** The fields of `docker info` that Corral uses. dockerode's types omit them. */
export type EngineInfo = {
  readonly DockerRootDir: string;
  readonly CgroupDriver?: string;
  readonly CgroupVersion?: string;
  readonly KernelVersion?: string;
  readonly NCPU?: number;
  readonly MemTotal?: number;
  readonly OperatingSystem?: string;
  readonly SecurityOptions?: readonly string[] | null;
};

/** The daemon runs several programs for each `docker info`, and the fields do not change while it runs. */
const infoCache = new WeakMap<Engine['docker'], EngineInfo>();

export async function readEngineInfo({ docker }: Pick<Engine, 'docker'>): Promise<EngineInfo> {
  const info = infoCache.get(docker) ?? ((await docker.info()) as EngineInfo);
  infoCache.set(docker, info);
  return info;
}

/**
 * Whether the daemon runs in a virtual machine, with its own file system and networks. On WSL2, the
 * desktop products share the host's kernel, so only their name identifies them.
 */
export function runsInVm(info: EngineInfo): boolean {
  const { OperatingSystem: system = '', KernelVersion: kernel = release() } = info;
  if (needsVm() || /^(Docker|Rancher) Desktop/.test(system)) return true;
  return parseKernelSeries(kernel) !== parseKernelSeries(release());
}

/** A rootless daemon shares the host's file system, but has a network namespace of its own. */
export function isRootless({ SecurityOptions: options }: EngineInfo): boolean {
  return options?.includes('name=rootless') === true;
}

/** Returns MAJOR.MINOR, because Docker may reformat the rest of the version. */
function parseKernelSeries(version: string): string | undefined {
  return /^\d+\.\d+/.exec(version)?.[0];
}
