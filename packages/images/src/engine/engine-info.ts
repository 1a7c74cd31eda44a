// Reads `docker info`, and concludes from it where the daemon runs.
import type { Engine } from './engine.js';
import { isLinuxHost } from './host-system.js';

/** The fields of `docker info` that Corral uses. dockerode's types omit them. */
export type EngineInfo = {
  readonly DockerRootDir: string;
  readonly CgroupDriver?: string;
  readonly CgroupVersion?: string;
};

export async function readEngineInfo({ docker }: Pick<Engine, 'docker'>): Promise<EngineInfo> {
  return (await docker.info()) as EngineInfo;
}

/** Linux containers need a Linux kernel, so other systems run the daemon in a virtual machine. */
export function runsInVm(): boolean {
  return !isLinuxHost();
}
