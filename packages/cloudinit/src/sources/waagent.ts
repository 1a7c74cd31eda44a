// The data source for Azure, which reads the files that the Azure agent writes to its directory.
// (coreos-cloudinit 1.9.3, datasource/waagent)
import { join } from 'node:path';
import { decodeText, errorMessage } from '@corral/kit';
import { parseAddress } from '../netconf/addresses.js';
import { limits } from '../read/limits.js';
import { readFileIfExists, checkPathAvailability } from './files.js';
import { emptyMetadata } from './data-source.js';
import type { Metadata, DataSource } from './data-source.js';
import { findElements, parseXml } from './xml.js';

export function waagentSource(agentDir: string): DataSource {
  const userDataPath = join(agentDir, 'CustomData');
  return {
    type: 'waagent',
    location: userDataPath,
    mayBecomeAvailable: true,
    checkAvailability: () => checkPathAvailability(join(agentDir, 'provisioned')),
    userData: () => readFileIfExists(userDataPath, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => readMetadata(join(agentDir, 'SharedConfig.xml')),
  };
}

function readMetadata(configPath: string): Metadata {
  const bytes = readFileIfExists(configPath);
  if (bytes === undefined) return emptyMetadata;
  try {
    const sharedConfig = parseXml(decodeText(bytes));
    const instanceId = findElements(sharedConfig, 'Incarnation')[0]?.attributes.get('instance');
    const instance = findElements(sharedConfig, 'Instances', 'Instance').find(
      ({ attributes }) => attributes.get('id') === instanceId,
    );
    if (instance === undefined) return emptyMetadata;
    const hosts = findElements(instance, 'InputEndpoints', 'Endpoint').flatMap(({ attributes }) => {
      const publicAddress = attributes.get('loadBalancedPublicAddress') ?? '';
      const [, bracketed, unbracketed] =
        /^(?:\[([^\]]*)\]|([^:]*)):[^:]*$/.exec(publicAddress) ?? [];
      return bracketed ?? unbracketed ?? [];
    });
    const addresses = {
      privateIpv4: parseAddress(instance.attributes.get('address') ?? '') ?? '',
      publicIpv4: parseAddress(hosts[0] ?? '') ?? '',
    };
    return { ...emptyMetadata, addresses };
  } catch (error) {
    throw new Error(`${configPath}: ${errorMessage(error)}`, { cause: error });
  }
}
