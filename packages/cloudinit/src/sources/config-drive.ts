// The data source for a mounted OpenStack config drive. (coreos-cloudinit 1.9.3,
// datasource/configdrive)
import { join } from 'node:path';
import { resolveInRoot } from '@corral/units';
import { limits } from '../read/limits.js';
import { readFileIfExists, checkPathAvailability } from './files.js';
import { parseJson, getString, getPath } from './json.js';
import { emptyMetadata } from './data-source.js';
import type { Metadata, DataSource } from './data-source.js';

export function configDriveSource(mountDir: string): DataSource {
  const openstackDir = join(mountDir, 'openstack');
  const userDataPath = join(openstackDir, 'latest/user_data');
  return {
    type: 'cloud-drive',
    location: userDataPath,
    mayBecomeAvailable: true,
    checkAvailability: () => checkPathAvailability(mountDir),
    userData: () => readFileIfExists(userDataPath, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => readMetadata(openstackDir),
  };
}

function readMetadata(openstackDir: string): Metadata {
  const metadataPath = join(openstackDir, 'latest/meta_data.json');
  const bytes = readFileIfExists(metadataPath) ?? Buffer.alloc(0);
  if (bytes.length === 0) return emptyMetadata;
  const document = parseJson(bytes, metadataPath);
  const keys = Object.values(getPath(document, 'public_keys') ?? {});
  const networkConfigPath = getString(document, 'network_config', 'content_path');
  return {
    hostname: getString(document, 'hostname'),
    sshKeys: keys.filter((key) => typeof key === 'string'),
    addresses: {},
    // The path starts with a slash, but is relative to the drive.
    network:
      networkConfigPath === ''
        ? undefined
        : readFileIfExists(resolveInRoot(openstackDir, networkConfigPath))?.toString('utf8'),
  };
}
