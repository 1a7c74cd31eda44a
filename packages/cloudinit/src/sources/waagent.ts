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

export function waagentSource(agentDir: string): Source {
  const userDataPath = join(agentDir, 'CustomData');
  return {
    type: 'waagent',
    place: userDataPath,
    mayAppear: true,
    whyNot: () => whyNotThere(join(agentDir, 'provisioned')),
    userData: () => readIfThere(userDataPath, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => readMetadata(join(agentDir, 'SharedConfig.xml')),
  };
}

function readMetadata(configPath: string): Metadata {
  const bytes = readIfThere(configPath);
  if (bytes === undefined) return noMetadata;
  try {
    const sharedConfig = parseXml(decodeText(bytes));
    const instanceId = elementsAt(sharedConfig, 'Incarnation')[0]?.attributes.get('instance');
    const instance = elementsAt(sharedConfig, 'Instances', 'Instance').find(
      ({ attributes }) => attributes.get('id') === instanceId,
    );
    if (instance === undefined) return noMetadata;
    const hosts = elementsAt(instance, 'InputEndpoints', 'Endpoint').flatMap(({ attributes }) => {
      const publicAddress = attributes.get('loadBalancedPublicAddress') ?? '';
      const [, bracketed, unbracketed] =
        /^(?:\[([^\]]*)\]|([^:]*)):[^:]*$/.exec(publicAddress) ?? [];
      return bracketed ?? unbracketed ?? [];
    });
    const addresses = {
      privateIpv4: parseAddress(instance.attributes.get('address') ?? '') ?? '',
      publicIpv4: parseAddress(hosts[0] ?? '') ?? '',
    };
    return { ...noMetadata, addresses };
  } catch (error) {
    throw new Error(`${configPath}: ${errorMessage(error)}`, { cause: error });
  }
}
