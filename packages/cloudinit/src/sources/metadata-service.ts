// Data sources for cloud metadata services, which serve user-data and metadata under a root URL. A
// path that the service does not have is treated as empty. (coreos-cloudinit 1.9.3,
// datasource/metadata/metadata.go)
import { withoutPassword } from '@corral/kit';
import { parseAddress } from '../netconf/addresses.js';
import { limits } from '../read/limits.js';
import type { Addresses } from '../read/substitute.js';
import type { Fetcher, Headers } from './fetcher.js';
import { getArray, parseJson, getString, getPath } from './json.js';
import { emptyMetadata } from './data-source.js';
import type { Metadata, DataSource } from './data-source.js';

type MetadataService = {
  readonly type: string;
  /** The path that is requested to check whether the service is available. */
  readonly probePath: string;
  readonly userDataPath: string;
  readonly headers?: Headers;
  /** `read` requests a path relative to the root URL. */
  readonly metadata: (read: (path: string) => Promise<Buffer>) => Promise<Metadata>;
};

export function createMetadataServiceSource(
  name: ServiceName,
  rootUrl: string,
  fetcher: Fetcher,
): DataSource {
  const { type, probePath, userDataPath, headers = {}, metadata } = services[name];
  const root = rootUrl.endsWith('/') ? rootUrl : `${rootUrl}/`;
  const read = (path: string): Promise<Buffer> => fetcher.getOrEmpty(root + path, headers);
  return {
    type,
    location: withoutPassword(root + userDataPath),
    mayBecomeAvailable: true,
    checkAvailability: (signal) => fetcher.checkAvailability(root + probePath, signal, headers),
    userData: () => fetcher.getOrEmpty(root + userDataPath, headers, limits.textBytes),
    metadata: () => metadata(read),
  };
}

const ec2Version = '2009-04-04/';
const ec2MetadataPath = `${ec2Version}meta-data`;

/** Amazon EC2 and compatible clouds. (coreos-cloudinit 1.9.3, datasource/metadata/ec2) */
const ec2: MetadataService = {
  type: 'ec2-metadata-service',
  probePath: ec2Version,
  userDataPath: `${ec2Version}user-data`,
  async metadata(read) {
    const readLines = async (path: string): Promise<readonly string[]> => {
      const text = (await read(ec2MetadataPath + path)).toString('utf8').replaceAll('\r\n', '\n');
      return text.replace(/\n$/, '').split('\n');
    };
    const readFirstLine = async (path: string): Promise<string> => (await readLines(path))[0] ?? '';
    const sshKeys: string[] = [];
    for (const line of await readLines('/public-keys')) {
      if (line === '') continue;
      const index = line.slice(0, Math.max(0, line.indexOf('=')));
      if (!line.includes('=')) throw new Error(`malformed public key: ${JSON.stringify(line)}`);
      const key = await readFirstLine(`/public-keys/${index}/openssh-key`);
      if (key !== '') sshKeys.push(key);
    }
    const [hostname = ''] = (await readFirstLine('/hostname')).split(' ');
    const privateIpv4 = parseAddress(await readFirstLine('/local-ipv4')) ?? '';
    const publicIpv4 = parseAddress(await readFirstLine('/public-ipv4')) ?? '';
    return { hostname, sshKeys, addresses: { privateIpv4, publicIpv4 }, network: undefined };
  },
};

const gceVersion = 'computeMetadata/v1/';
const gceInterfacePath = `${gceVersion}instance/network-interfaces/0/`;

/** Google Compute Engine. (coreos-cloudinit 1.11, datasource/metadata/gce) */
const gce: MetadataService = {
  type: 'gce-metadata-service',
  probePath: gceVersion,
  userDataPath: `${gceVersion}instance/attributes/user-data`,
  headers: { 'Metadata-Flavor': 'Google' },
  async metadata(read) {
    const readText = async (path: string): Promise<string> => (await read(path)).toString('utf8');
    const readAddress = async (path: string): Promise<string> => {
      const text = await readText(path);
      const parsed = text === '' ? '' : parseAddress(text);
      if (parsed !== undefined) return parsed;
      throw new Error(`couldn't parse ${JSON.stringify(text)} as IP address`);
    };
    const publicIpv4 = await readAddress(`${gceInterfacePath}access-configs/0/external-ip`);
    const privateIpv4 = await readAddress(`${gceInterfacePath}ip`);
    const hostname = await readText(`${gceVersion}instance/hostname`);
    return { hostname, sshKeys: [], addresses: { publicIpv4, privateIpv4 }, network: undefined };
  },
};

const digitaloceanVersion = 'metadata/v1';

/** DigitalOcean. (coreos-cloudinit 1.9.3, datasource/metadata/digitalocean) */
const digitalocean: MetadataService = {
  type: 'digitalocean-metadata-service',
  probePath: digitaloceanVersion,
  userDataPath: `${digitaloceanVersion}/user-data`,
  async metadata(read) {
    const bytes = await read(`${digitaloceanVersion}.json`);
    if (bytes.length === 0) return emptyMetadata;
    const droplet = parseJson(bytes, `${digitaloceanVersion}.json`);
    const getAddress = (scope: string, family: string): string =>
      parseAddress(getString(droplet, 'interfaces', scope, 0, family, 'ip_address')) ?? '';
    return {
      hostname: getString(droplet, 'hostname'),
      sshKeys: getArray(droplet, 'public_keys').filter((key) => typeof key === 'string'),
      addresses: {
        publicIpv4: getAddress('public', 'ipv4'),
        publicIpv6: getAddress('public', 'ipv6'),
        privateIpv4: getAddress('private', 'ipv4'),
        privateIpv6: getAddress('private', 'ipv6'),
      },
      network: droplet,
    };
  },
};

/** Packet, later Equinix Metal. (coreos-cloudinit 1.9.3, datasource/metadata/packet) */
const packet: MetadataService = {
  type: 'packet-metadata-service',
  probePath: '',
  userDataPath: 'userdata',
  async metadata(read) {
    const bytes = await read('metadata');
    if (bytes.length === 0) return emptyMetadata;
    const document = parseJson(bytes, 'metadata');
    return {
      hostname: getString(document, 'hostname'),
      sshKeys: getArray(document, 'ssh_keys').filter((key) => typeof key === 'string'),
      addresses: parsePacketAddresses(getArray(document, 'network', 'addresses')),
      network: document,
    };
  },
};

/** Extracts the public and private addresses. If there are several of one kind, the last one wins. */
function parsePacketAddresses(entries: readonly unknown[]): Addresses {
  const addresses: { -readonly [Name in keyof Addresses]: Addresses[Name] } = {};
  for (const entry of entries) {
    const address = parseAddress(getString(entry, 'address')) ?? '';
    if (getPath(entry, 'address_family') !== 4) addresses.publicIpv6 = address;
    else if (getPath(entry, 'public') === true) addresses.publicIpv4 = address;
    else addresses.privateIpv4 = address;
  }
  return addresses;
}

const services = { ec2, gce, digitalocean, packet };
export type ServiceName = keyof typeof services;
