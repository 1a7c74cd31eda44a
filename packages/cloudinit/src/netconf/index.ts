// Converts a provider's network configuration to systemd-networkd units. It has no side effects:
// the code in apply/ installs the result. (coreos-cloudinit 1.9.3, network/)
import { convertDebian } from './debian.js';
import { convertDigitalocean } from './digitalocean.js';
import { netconfError } from './interfaces.js';
import type { NetworkdConfig } from './interfaces.js';
import { convertPacket } from './packet.js';
import { convertVmware } from './vmware.js';

export type { NetworkdConfig } from './interfaces.js';

/** The valid values of -convert-netconf. */
export const netconfFormats = ['debian', 'digitalocean', 'packet', 'vmware'] as const;
export type NetconfFormat = (typeof netconfFormats)[number];

/**
 * Converts a provider's network configuration to systemd-networkd units. Throws a CloudinitError
 * (E_NETCONF) if it is invalid. The content of `network` depends on the format:
 * - debian: the text of an interfaces(5) file
 * - digitalocean and packet: the document from the metadata service
 * - vmware: the guestinfo keys and their values
 */
export function convertNetconf(format: NetconfFormat, network: unknown): NetworkdConfig {
  if (network === undefined) throw netconfError('the data source has no network configuration');
  switch (format) {
    case 'debian':
      return convertDebian(network);
    case 'digitalocean':
      return convertDigitalocean(network);
    case 'packet':
      return convertPacket(network);
    case 'vmware':
      return convertVmware(network);
    default:
      return format satisfies never;
  }
}
