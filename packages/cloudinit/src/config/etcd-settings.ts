// Converts etcd 0.4 settings for etcd2, because Corral does not run etcd 0.4. The old address flags
// are converted too, even though etcd2 still accepts them.
import { etcd2Options } from './options.js';
import type { EnvAssignment } from './cloud-config.js';

const renamedVariables: Readonly<Record<string, string>> = {
  ETCD_PEER_ELECTION_TIMEOUT: 'ETCD_ELECTION_TIMEOUT',
  ETCD_PEER_HEARTBEAT_INTERVAL: 'ETCD_HEARTBEAT_INTERVAL',
  ETCD_SNAPSHOTCOUNT: 'ETCD_SNAPSHOT_COUNT',
  ETCD_VERBOSE: 'ETCD_DEBUG',
};

/**
 * Translates etcd 0.4 settings to etcd2 settings. Drops those that etcd2 has no option for, such as
 * `peers` and the old cluster size and delay settings.
 */
export function convertToEtcd2Settings(etcd: readonly EnvAssignment[]): readonly EnvAssignment[] {
  const oldSettings = new Map(etcd.map(({ variable, value }) => [variable, value]));
  const newSettings = new Map([
    ...translateAddresses(oldSettings, '', '4001'),
    ...translateAddresses(oldSettings, 'PEER_', '7001'),
  ]);
  for (const [variable, value] of oldSettings)
    newSettings.set(renamedVariables[variable] ?? variable, value);
  return etcd2Options.flatMap(({ variable }) => {
    const value = newSettings.get(variable);
    return value === undefined ? [] : [{ variable, value }];
  });
}

/** Renders the settings as the YAML lines of a `coreos.etcd2` section. */
export function formatEtcd2Section(settings: readonly EnvAssignment[]): readonly string[] {
  const lines = etcd2Options.flatMap(({ key, variable }) => {
    const value = settings.find((setting) => setting.variable === variable)?.value;
    if (value === undefined) return [];
    const yamlValue = /^[\w/$.<][\w/$.,:=<>-]*$/.test(value) ? value : JSON.stringify(value);
    return [`    ${key.replaceAll('_', '-')}: ${yamlValue}`];
  });
  return ['  etcd2:', ...lines];
}

/**
 * Converts `addr` and `bind-addr` to URLs. Without `bind-addr`, etcd2 listens on all interfaces, on
 * the port of `addr`.
 */
function translateAddresses(
  oldSettings: ReadonlyMap<string, string>,
  prefix: '' | 'PEER_',
  defaultPort: string,
): (readonly [string, string])[] {
  const address = oldSettings.get(`ETCD_${prefix}ADDR`);
  const bindAddress = oldSettings.get(`ETCD_${prefix}BIND_ADDR`);
  const port = parsePort(address) ?? defaultPort;
  const scheme = oldSettings.has(`ETCD_${prefix}CERT_FILE`) ? 'https' : 'http';
  const toUrl = (host: string): string =>
    host.includes('://')
      ? host
      : `${scheme}://${host}${parsePort(host) === undefined ? `:${port}` : ''}`;
  const advertiseVariable = prefix === '' ? 'ADVERTISE_CLIENT_URLS' : 'INITIAL_ADVERTISE_PEER_URLS';
  const listenVariable = prefix === '' ? 'LISTEN_CLIENT_URLS' : 'LISTEN_PEER_URLS';
  if (address === undefined && bindAddress === undefined) return [];
  return [
    ...(address === undefined ? [] : [[`ETCD_${advertiseVariable}`, toUrl(address)] as const]),
    [`ETCD_${listenVariable}`, toUrl(bindAddress ?? '0.0.0.0')],
  ];
}

function parsePort(address: string | undefined): string | undefined {
  return /:(\d+)\/?$/.exec(address ?? '')?.[1];
}
