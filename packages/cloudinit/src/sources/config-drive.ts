// The data source for a mounted OpenStack config drive. (coreos-cloudinit 1.9.3,
// datasource/configdrive)
import { join } from 'node:path';
import { resolveBelow } from '@corral/units';
import { limits } from '../read/limits.js';
import { readIfThere, whyNotThere } from './files.js';
import { parseJson, textAt, valueAt } from './json.js';
import { noMetadata } from './source.js';
import type { Metadata, Source } from './source.js';

export function configDriveSource(folder: string): Source {
  const openstack = join(folder, 'openstack');
  const place = join(openstack, 'latest/user_data');
  return {
    type: 'cloud-drive',
    place,
    mayAppear: true,
    whyNot: () => whyNotThere(folder),
    userData: () => readIfThere(place, limits.textBytes) ?? Buffer.alloc(0),
    metadata: () => metadataOf(openstack),
  };
}

function metadataOf(openstack: string): Metadata {
  const place = join(openstack, 'latest/meta_data.json');
  const bytes = readIfThere(place) ?? Buffer.alloc(0);
  if (bytes.length === 0) return noMetadata;
  const machine = parseJson(bytes, place);
  const keys = Object.values(valueAt(machine, 'public_keys') ?? {});
  const network = textAt(machine, 'network_config', 'content_path');
  return {
    hostname: textAt(machine, 'hostname'),
    sshKeys: keys.filter((key) => typeof key === 'string'),
    addresses: {},
    // The path starts with a slash, but is relative to the drive.
    network:
      network === '' ? undefined : readIfThere(resolveBelow(openstack, network))?.toString('utf8'),
  };
}
