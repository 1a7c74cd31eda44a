// Whether an engine can hold nodes at all: one without root has control groups only by the grace of systemd.
import { withoutEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';

/** The engine says this of itself; its client's types leave some of it out. */
export type EngineInfo = {
  readonly DockerRootDir: string;
  readonly CgroupDriver?: string;
  readonly CgroupVersion?: string;
};

export async function readInfo({ docker }: Pick<Engine, 'docker'>): Promise<EngineInfo> {
  return (await docker.info()) as EngineInfo;
}

/** Throws ClusterError E_UNSUPPORTED_SYSTEM where systemd, the first program of a node, could not run. */
export function checkControlGroups(address: string, { CgroupDriver: driver }: EngineInfo): void {
  if (driver !== 'none') return;
  throw new ClusterError(
    'E_UNSUPPORTED_SYSTEM',
    `the Docker daemon at ${address} does not provide cgroups to containers ` +
      '(Cgroup Driver: none), but systemd in a container node needs them',
    {
      remedies: [
        "use the system's Docker daemon: DOCKER_HOST=unix:///var/run/docker.sock",
        'start rootless Docker through systemd, on a machine with cgroup v2',
        withoutEngine,
      ],
    },
  );
}
