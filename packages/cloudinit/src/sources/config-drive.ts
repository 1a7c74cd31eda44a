// The data source for a mounted OpenStack config drive. (coreos-cloudinit 1.9.3,
// datasource/configdrive)
import { join } from 'node:path';
import { resolveBelow } from '@corral/units';
import { limits } from '../read/limits.js';
import { readIfThere, whyNotThere } from './files.js';
import { parseJson, textAt, valueAt } from './json.js';
import { noMetadata } from './source.js';
import type { Metadata, Source } from './source.js';

export function configDriveSource(mountDir: string): Source {
  const openstackDir = join(mountDir, 'openstack');
  const userDataPath = join(openstackDir, 'latest/user_data');
  return {
    type: 'cloud-drive',
    place: userDataPath,
    mayAppear: true,
    whyNot: () => whyNotThere(mountDir),
    userData: () => readIfThere(userDataPath, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => readMetadata(openstackDir),
  };
}

function readMetadata(openstackDir: string): Metadata {
  const metadataPath = join(openstackDir, 'latest/meta_data.json');
  const bytes = readIfThere(metadataPath) ?? Buffer.alloc(0);
  if (bytes.length === 0) return noMetadata;
  const document = parseJson(bytes, metadataPath);
  const keys = Object.values(valueAt(document, 'public_keys') ?? {});
  const networkConfigPath = textAt(document, 'network_config', 'content_path');
  return {
    hostname: textAt(document, 'hostname'),
    sshKeys: keys.filter((key) => typeof key === 'string'),
    addresses: {},
    // The path starts with a slash, but is relative to the drive.
    network:
      networkConfigPath === ''
        ? undefined
        : readIfThere(resolveBelow(openstackDir, networkConfigPath))?.toString('utf8'),
  };
}
