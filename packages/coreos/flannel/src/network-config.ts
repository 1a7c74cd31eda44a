// Parses the network configuration that the operator writes to etcd (flannel 0.5, subnet/config.go).
import { FlannelError } from './errors.js';
import { contains, formatAddress, formatSubnet, parseAddress, parseSubnet } from './subnet.js';
import { subnetSize, networkAddress } from './subnet.js';
import type { Subnet } from './subnet.js';

export type NetworkConfig = {
  readonly network: Subnet;
  /** The prefix length of each node's subnet. */
  readonly subnetLength: number;
  /** The network addresses of the lowest and the highest subnet that a node can get. */
  readonly subnetMin: number;
  readonly subnetMax: number;
  readonly backendType: string;
  /** All fields of `Backend`, keyed by lowercase name. */
  readonly backendOptions: ReadonlyMap<string, unknown>;
};

type Fields = ReadonlyMap<string, unknown>;

/** The longest allowed prefix. A smaller subnet has too few addresses for a bridge and a container. */
const subnetLengthMax = 30;

/** Throws `FlannelError` E_NETWORK_CONFIG for an invalid configuration. Unknown fields are ignored. */
export function parseNetworkConfig(text: string): NetworkConfig {
  const fields = toFields(parseJson(text), 'the configuration');
  const network = readNetwork(fields);
  const subnetLength = readSubnetLength(fields, network);
  const size = subnetSize(subnetLength);
  const lastSubnet = network.first + subnetSize(network.length) - size;
  // Skip the first subnet by default, because ping mistakes its addresses for broadcast addresses.
  const subnetMin = readBound(fields, 'SubnetMin', network, subnetLength) ?? network.first + size;
  const subnetMax = readBound(fields, 'SubnetMax', network, subnetLength) ?? lastSubnet;
  if (subnetMin > subnetMax) {
    const range = `${formatAddress(subnetMin)} to ${formatAddress(subnetMax)}`;
    throw configError(`there is no subnet of length ${subnetLength} from ${range}`);
  }
  const backendOptions = toFields(fields.get('backend') ?? { Type: 'vxlan' }, 'Backend');
  const backendType = readBackendType(backendOptions);
  return { network, subnetLength, subnetMin, subnetMax, backendType, backendOptions };
}

export function isAllocatable(config: NetworkConfig, { first, length }: Subnet): boolean {
  return length === config.subnetLength && first >= config.subnetMin && first <= config.subnetMax;
}

function readNetwork(fields: Fields): Subnet {
  const text = fields.get('network') ?? '';
  const network = typeof text === 'string' ? parseSubnet(text) : undefined;
  if (network !== undefined) return network;
  if (text === '') throw configError('Network is missing. Set it to a network such as 10.1.0.0/16');
  throw configError(
    `Network is ${JSON.stringify(text)}, but must be an IPv4 network such as 10.1.0.0/16`,
  );
}

function readSubnetLength(fields: Fields, network: Subnet): number {
  const configured = fields.get('subnetlen') ?? 0;
  if (typeof configured !== 'number' || !Number.isInteger(configured) || configured < 0) {
    throw configError(
      `SubnetLen is ${JSON.stringify(configured)}, but must be a prefix length such as 24`,
    );
  }
  if (configured > 0 && configured < network.length) {
    throw configError('HostSubnet is larger network than Network');
  }
  const length = configured > 0 ? configured : Math.max(24, network.length + 1);
  if (length <= subnetLengthMax) return length;
  const subject = configured > 0 ? 'SubnetLen' : `The subnet of a node in ${formatSubnet(network)}`;
  throw configError(`${subject} must be less than /${subnetLengthMax + 1}`);
}

function readBound(
  fields: Fields,
  name: 'SubnetMin' | 'SubnetMax',
  network: Subnet,
  subnetLength: number,
): number | undefined {
  const text = fields.get(name.toLowerCase());
  if (text === undefined) return undefined;
  const address = typeof text === 'string' ? parseAddress(text) : undefined;
  if (address === undefined)
    throw configError(`${name} is ${JSON.stringify(text)}, but must be an IPv4 address`);
  if (!contains(network, address)) throw configError(`${name} is not in the range of the Network`);
  if (networkAddress(address, subnetLength) === address) return address;
  throw configError(`${name} is not on a SubnetLen boundary: ${formatAddress(address)}`);
}

function readBackendType(options: Fields): string {
  const type = options.get('type') ?? '';
  if (typeof type === 'string') return type;
  throw configError(`Backend.Type is ${JSON.stringify(type)}, but must be a string`);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw configError(
      `it is not valid JSON: ${error instanceof Error ? error.message : ''}`,
      error,
    );
  }
}

/** Follows Go's JSON decoding: names are case-insensitive, the last duplicate wins, and null counts as absent. */
function toFields(value: unknown, label: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw configError(`${label} is not a JSON object`);
  }
  const entries = Object.entries(value).filter(([, field]) => field !== null);
  return new Map(entries.map(([name, field]) => [name.toLowerCase(), field]));
}

function configError(reason: string, cause?: unknown): FlannelError {
  return new FlannelError('E_NETWORK_CONFIG', reason, { cause });
}
