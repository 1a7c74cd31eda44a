// Merges user-data with the platform's metadata into one config. (coreos-cloudinit 1.9.3,
// coreos-cloudinit.go, mergeConfigs)
import type { CloudConfig } from '../config/cloud-config.js';
import type { Addresses } from '../read/substitute.js';
import type { Metadata } from './data-source.js';

/** The config's hostname takes precedence, and the SSH keys of both are combined. */
export function mergeMetadata(
  config: CloudConfig,
  { hostname, sshKeys }: Metadata,
  log: (line: string) => void,
): CloudConfig {
  if (hostname !== '' && config.hostname !== '') {
    const conflict = `user-data hostname (${config.hostname}) overrides metadata hostname (${hostname})`;
    log(`Warning: ${conflict}`);
  }
  return {
    ...config,
    hostname: config.hostname === '' ? hostname : config.hostname,
    sshAuthorizedKeys: [...config.sshAuthorizedKeys, ...sshKeys],
  };
}

/**
 * Returns the machine's addresses from the platform's metadata. If an address is missing, uses the
 * corresponding COREOS_* environment variable, which the systemd unit loads from /etc/environment.
 */
export function resolveAddresses(
  { addresses }: Pick<Metadata, 'addresses'>,
  environment: Readonly<Record<string, string | undefined>>,
): Required<Addresses> {
  const withFallback = (address: string | undefined, variable: string): string =>
    (address ?? '') === '' ? (environment[variable] ?? '') : (address ?? '');
  return {
    publicIpv4: withFallback(addresses.publicIpv4, 'COREOS_PUBLIC_IPV4'),
    privateIpv4: withFallback(addresses.privateIpv4, 'COREOS_PRIVATE_IPV4'),
    publicIpv6: withFallback(addresses.publicIpv6, 'COREOS_PUBLIC_IPV6'),
    privateIpv6: withFallback(addresses.privateIpv6, 'COREOS_PRIVATE_IPV6'),
  };
}
