// Parses the network configuration that the operator writes to etcd (flannel 0.5, subnet/config.go).
import { FlannelError } from './errors.js';
import { contains, formatAddress, formatSubnet, parseAddress, parseSubnet } from './subnet.js';
import { sizeOf, startOfBlock } from './subnet.js';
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

/** A smaller subnet has no room for a bridge. */
const subnetLengthMax = 30;

/** Throws `FlannelError` E_NETWORK_CONFIG for an invalid configuration. Unknown fields are ignored. */
export function parseNetworkConfig(text: string): NetworkConfig {
  const fields = fieldsOf(parseJson(text), 'the configuration');
  const network = networkOf(fields);
  const subnetLength = subnetLengthOf(fields, network);
  const size = sizeOf(subnetLength);
  const last = network.first + sizeOf(network.length) - size;
  // Skip the first subnet by default, because ping mistakes its addresses for broadcast addresses.
  const subnetMin = boundOf(fields, 'SubnetMin', network, subnetLength) ?? network.first + size;
  const subnetMax = boundOf(fields, 'SubnetMax', network, subnetLength) ?? last;
  if (subnetMin > subnetMax) {
    const range = `${formatAddress(subnetMin)} to ${formatAddress(subnetMax)}`;
    throw refused(`there is no subnet of length ${subnetLength} from ${range}`);
  }
  const backendOptions = fieldsOf(fields.get('backend') ?? { Type: 'vxlan' }, 'Backend');
  const backendType = backendTypeOf(backendOptions);
  return { network, subnetLength, subnetMin, subnetMax, backendType, backendOptions };
}

/** Whether the configuration allows a node to get this subnet. */
export function isOffered(config: NetworkConfig, { first, length }: Subnet): boolean {
  return length === config.subnetLength && first >= config.subnetMin && first <= config.subnetMax;
}

function networkOf(fields: Fields): Subnet {
  const text = fields.get('network') ?? '';
  const network = typeof text === 'string' ? parseSubnet(text) : undefined;
  if (network !== undefined) return network;
  if (text === '') throw refused('Network is missing. Set it to a network such as 10.1.0.0/16');
  throw refused(
    `Network is ${JSON.stringify(text)}, but must be an IPv4 network such as 10.1.0.0/16`,
  );
}

function subnetLengthOf(fields: Fields, network: Subnet): number {
  const given = fields.get('subnetlen') ?? 0;
  if (typeof given !== 'number' || !Number.isInteger(given) || given < 0) {
    throw refused(`SubnetLen is ${JSON.stringify(given)}, but must be a prefix length such as 24`);
  }
  if (given > 0 && given < network.length) {
    throw refused('HostSubnet is larger network than Network');
  }
  const length = given > 0 ? given : Math.max(24, network.length + 1);
  if (length <= subnetLengthMax) return length;
  const whose = given > 0 ? 'SubnetLen' : `The subnet of a node in ${formatSubnet(network)}`;
  throw refused(`${whose} must be less than /${subnetLengthMax + 1}`);
}

function boundOf(
  fields: Fields,
  name: 'SubnetMin' | 'SubnetMax',
  network: Subnet,
  subnetLength: number,
): number | undefined {
  const text = fields.get(name.toLowerCase());
  if (text === undefined) return undefined;
  const address = typeof text === 'string' ? parseAddress(text) : undefined;
  if (address === undefined)
    throw refused(`${name} is ${JSON.stringify(text)}, but must be an IPv4 address`);
  if (!contains(network, address)) throw refused(`${name} is not in the range of the Network`);
  if (startOfBlock(address, subnetLength) === address) return address;
  throw refused(`${name} is not on a SubnetLen boundary: ${formatAddress(address)}`);
}

function backendTypeOf(options: Fields): string {
  const type = options.get('type') ?? '';
  if (typeof type === 'string') return type;
  throw refused(`Backend.Type is ${JSON.stringify(type)}, but must be a string`);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw refused(`it is not valid JSON: ${error instanceof Error ? error.message : ''}`, error);
  }
}

/** Follows Go's JSON decoding: names are case-insensitive, the last duplicate wins, and null counts as absent. */
function fieldsOf(value: unknown, what: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw refused(`${what} is not a JSON object`);
  }
  const present = Object.entries(value).filter(([, field]) => field !== null);
  return new Map(present.map(([name, field]) => [name.toLowerCase(), field]));
}

function refused(why: string, cause?: unknown): FlannelError {
  return new FlannelError('E_NETWORK_CONFIG', why, { cause });
}
