// Creates the data source for each -from-* flag. Modules are imported on demand, because this
// program runs on every boot.
import { join } from 'node:path';
import type { Fetcher } from './fetcher.js';
import type { ServiceName } from './metadata-service.js';
import type { DataSource, Dependencies } from './data-source.js';

export type SourceFlag = {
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

export async function createDataSource(
  { flag, value }: SourceFlag,
  dependencies: Dependencies,
): Promise<DataSource> {
  const { root, run } = dependencies;
  const productFile = join(root, 'sys/class/dmi/id/product_name');
  const createFetcher = async (): Promise<Fetcher> =>
    new (await import('./fetcher.js')).Fetcher(dependencies);
  const importSimpleSources = () => import('./simple-sources.js');
  const openService = async (name: ServiceName): Promise<DataSource> =>
    (await import('./metadata-service.js')).createMetadataServiceSource(
      name,
      value,
      await createFetcher(),
    );
  switch (flag) {
    case 'from-file':
      return (await importSimpleSources()).fileSource(value);
    case 'from-url':
      return (await importSimpleSources()).urlSource(value, await createFetcher());
    case 'from-configdrive':
      return (await import('./config-drive.js')).configDriveSource(value);
    case 'from-ec2-metadata':
      return openService('ec2');
    case 'from-gce-metadata':
      return openService('gce');
    case 'from-cloudsigma-metadata':
      return (await importSimpleSources()).cloudsigmaSource(productFile);
    case 'from-digitalocean-metadata':
      return openService('digitalocean');
    case 'from-waagent':
      return (await import('./waagent.js')).waagentSource(value);
    case 'from-packet-metadata':
      return openService('packet');
    case 'from-proc-cmdline':
      return (await importSimpleSources()).procCmdlineSource(
        join(root, 'proc/cmdline'),
        await createFetcher(),
        dependencies,
      );
    case 'from-vmware-guestinfo':
      return (await import('./vmware.js')).guestinfoSource(productFile, run, await createFetcher());
    case 'from-vmware-ovf-env':
      return (await import('./vmware.js')).ovfSource(value, await createFetcher());
    default:
      return flag satisfies never;
  }
}
