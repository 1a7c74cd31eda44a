// The data source for Azure, which reads the files that the Azure agent writes to its directory.
// (coreos-cloudinit 1.9.3, datasource/waagent)
import { join } from 'node:path';
import { decodeText, errorMessage } from '@corral/kit';
import { parseAddress } from '../netconf/addresses.js';
import { limits } from '../read/limits.js';
import { readIfThere, whyNotThere } from './files.js';
import { noMetadata } from './source.js';
import type { Metadata, Source } from './source.js';
import { elementsAt, parseXml } from './xml.js';

export function waagentSource(folder: string): Source {
  const place = join(folder, 'CustomData');
  return {
    type: 'waagent',
    place,
    mayAppear: true,
    whyNot: () => whyNotThere(join(folder, 'provisioned')),
    userData: () => readIfThere(place, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => metadataOf(join(folder, 'SharedConfig.xml')),
  };
}

function metadataOf(place: string): Metadata {
  const bytes = readIfThere(place);
  if (bytes === undefined) return noMetadata;
  try {
    const shared = parseXml(decodeText(bytes));
    const own = elementsAt(shared, 'Incarnation')[0]?.attributes.get('instance');
    const instance = elementsAt(shared, 'Instances', 'Instance').find(
      ({ attributes }) => attributes.get('id') === own,
    );
    if (instance === undefined) return noMetadata;
    const hosts = elementsAt(instance, 'InputEndpoints', 'Endpoint').flatMap(({ attributes }) => {
      const balanced = attributes.get('loadBalancedPublicAddress') ?? '';
      const [, bracketed, plain] = /^(?:\[([^\]]*)\]|([^:]*)):[^:]*$/.exec(balanced) ?? [];
      return bracketed ?? plain ?? [];
    });
    const addresses = {
      privateIpv4: parseAddress(instance.attributes.get('address') ?? '') ?? '',
      publicIpv4: parseAddress(hosts[0] ?? '') ?? '',
    };
    return { ...noMetadata, addresses };
  } catch (error) {
    throw new Error(`${place}: ${errorMessage(error)}`, { cause: error });
  }
}
