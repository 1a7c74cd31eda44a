// Creates the data source for each -from-* flag. Modules are imported on demand, because this
// program runs on every boot.
import { join } from 'node:path';
import type { Fetcher } from './fetcher.js';
import type { ServiceName } from './metadata-service.js';
import type { Source, Surroundings } from './source.js';

export type SourceChoice = {
  readonly flag:
    | 'from-file'
    | 'from-url'
    | 'from-configdrive'
    | 'from-ec2-metadata'
    | 'from-gce-metadata'
    | 'from-cloudsigma-metadata'
    | 'from-digitalocean-metadata'
    | 'from-waagent'
    | 'from-packet-metadata'
    | 'from-proc-cmdline'
    | 'from-vmware-guestinfo'
    | 'from-vmware-ovf-env';
  /** The flag's value, which is "true" for a boolean flag. */
  readonly value: string;
};

export async function openSource(
  { flag, value }: SourceChoice,
  surroundings: Surroundings,
): Promise<Source> {
  const { root, run } = surroundings;
  const productFile = join(root, 'sys/class/dmi/id/product_name');
  const fetcher = async (): Promise<Fetcher> =>
    new (await import('./fetcher.js')).Fetcher(surroundings);
  const plain = () => import('./plain.js');
  const service = async (name: ServiceName): Promise<Source> =>
    (await import('./metadata-service.js')).serviceSource(name, value, await fetcher());
  switch (flag) {
    case 'from-file':
      return (await plain()).fileSource(value);
    case 'from-url':
      return (await plain()).urlSource(value, await fetcher());
    case 'from-configdrive':
      return (await import('./config-drive.js')).configDriveSource(value);
    case 'from-ec2-metadata':
      return service('ec2');
    case 'from-gce-metadata':
      return service('gce');
    case 'from-cloudsigma-metadata':
      return (await plain()).cloudsigmaSource(productFile);
    case 'from-digitalocean-metadata':
      return service('digitalocean');
    case 'from-waagent':
      return (await import('./waagent.js')).waagentSource(value);
    case 'from-packet-metadata':
      return service('packet');
    case 'from-proc-cmdline':
      return (await plain()).procCmdlineSource(
        join(root, 'proc/cmdline'),
        await fetcher(),
        surroundings,
      );
    case 'from-vmware-guestinfo':
      return (await import('./vmware.js')).guestinfoSource(productFile, run, await fetcher());
    case 'from-vmware-ovf-env':
      return (await import('./vmware.js')).ovfSource(value, await fetcher());
    default:
      return flag satisfies never;
  }
}
