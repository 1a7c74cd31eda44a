// Checks that a container engine provides cgroups, which nodes need. A rootless engine has them
// only if systemd delegates them.
import type { EngineInfo } from '@corral/images';
import { ClusterError } from '@corral/kit';
import { processRuntimeAdvice } from '@corral/images';

/**
 * Throws ClusterError E_UNSUPPORTED_SYSTEM if the engine has no cgroup driver, because systemd
 * could not run in a node.
 */
export function checkCgroups(address: string, { CgroupDriver: driver }: EngineInfo): void {
  if (driver !== 'none') return;
  throw new ClusterError(
    'E_UNSUPPORTED_SYSTEM',
    `the Docker daemon at ${address} does not provide cgroups to containers ` +
      '(Cgroup Driver: none), but systemd in a container node needs them',
    {
      remedies: [
        "use the system's Docker daemon: DOCKER_HOST=unix:///var/run/docker.sock",
        'start rootless Docker through systemd, on a machine with cgroup v2',
        processRuntimeAdvice,
      ],
    },
  );
}
