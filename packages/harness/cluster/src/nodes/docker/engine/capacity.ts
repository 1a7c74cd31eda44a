// Reads the cores, the memory and the kernel limits of the machine on which Docker runs containers.
import { readEngineInfo, runsInVm } from '@corral/images';
import type { Engine } from '@corral/images/engine';
import { containerSysctls } from '../../../model/runtime/capacity.js';
import type { Capacity } from '../../../model/runtime/capacity.js';
import { readSysctl } from '../../host/capacity.js';

/**
 * Returns the resources that are available to containers. The cgroup limits of this process are ignored,
 * because containers are not its children.
 */
export async function readEngineCapacity(engine: Engine): Promise<Capacity> {
  const info = await readEngineInfo(engine);
  const sysctls = runsInVm(info) ? [] : containerSysctls;
  return {
    cores: info.NCPU ?? Infinity,
    memoryBytes: info.MemTotal ?? Infinity,
    ...Object.fromEntries(sysctls.map(({ resource, name }) => [resource, readSysctl(name)])),
  };
}
