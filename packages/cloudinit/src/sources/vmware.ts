// Data sources for VMware's guestinfo keys, which an administrator sets for a VM. They are read
// from an OVF environment or queried individually. (coreos-cloudinit 1.9.3, datasource/vmware)
import { isIP } from 'node:net';
import { decodeText, errorMessage } from '@corral/kit';
import type { ProgramRunner } from '@corral/units';
import { decodeContent } from '../read/content.js';
import { formatMebibytes, limits } from '../read/limits.js';
import type { Addresses } from '../read/substitute.js';
import { parseCidr } from '../netconf/addresses.js';
import type { Fetcher } from './fetcher.js';
import { readFileIfExists, checkPathAvailability } from './files.js';
import type { Metadata, DataSource } from './data-source.js';
import { findElements, parseXml } from './xml.js';

/** Returns the value of a guestinfo key, or '' if it is not set. `key` omits the `guestinfo.` prefix. */
type KeyReader = (key: string) => Promise<string>;

export function ovfSource(file: string, fetcher: Fetcher): DataSource {
  const createReader = (): KeyReader => {
    const bytes = readFileIfExists(file) ?? Buffer.alloc(0);
    try {
      return createOvfReader(decodeText(bytes));
    } catch (error) {
      throw new Error(`${file}: ${errorMessage(error)}`, { cause: error });
    }
  };
  return {
    type: 'vmware',
    location: file,
    mayBecomeAvailable: false,
    checkAvailability: () => checkPathAvailability(file),
    userData: () => readVmwareUserData(createReader(), fetcher),
    metadata: () => readVmwareMetadata(createReader()),
  };
}

const rpcTool = 'vmware-rpctool';
const alternativesHint =
  'pass an OVF environment with -from-vmware-ovf-env=FILE, or a file with -from-file=FILE';

/**
 * Reads the guestinfo keys by running vmware-rpctool. The tool is needed because querying the
 * hypervisor takes special CPU instructions that Node cannot execute.
 */
export function guestinfoSource(
  productFile: string,
  run: ProgramRunner,
  fetcher: Fetcher,
): DataSource {
  const queryGuestinfo: KeyReader = async (key) => {
    const { code, output } = await run(rpcTool, [`info-get guestinfo.${key}`]);
    return code === 0 ? output.replace(/\n$/, '') : '';
  };
  const createReader = async (): Promise<KeyReader> => {
    const ovfEnvironment = await queryGuestinfo('ovfEnv');
    return ovfEnvironment === '' ? queryGuestinfo : createOvfReader(ovfEnvironment);
  };
  return {
    type: 'vmware',
    location: 'guestinfo',
    mayBecomeAvailable: false,
    async checkAvailability() {
      const product = readFileIfExists(productFile)?.toString('utf8') ?? '';
      if (!product.startsWith('VMware'))
        return `this machine is not a VMware guest; ${alternativesHint}`;
      const { code } = await run(rpcTool, ['info-get guestinfo.ovfEnv']);
      return code === 127
        ? `it needs ${rpcTool} from open-vm-tools; ${alternativesHint}`
        : undefined;
    },
    userData: async () => readVmwareUserData(await createReader(), fetcher),
    metadata: async () => readVmwareMetadata(await createReader()),
  };
}

function createOvfReader(ovfEnvironment: string): KeyReader {
  const properties = findElements(parseXml(ovfEnvironment), 'PropertySection', 'Property');
  const values = new Map(
    properties.map(({ attributes }) => [
      attributes.get('key') ?? '',
      attributes.get('value') ?? '',
    ]),
  );
  return (key) => Promise.resolve(values.get(`guestinfo.${key}`) ?? '');
}

async function readVmwareUserData(read: KeyReader, fetcher: Fetcher): Promise<Buffer> {
  const data = await read('coreos.config.data');
  const url = data === '' ? await read('coreos.config.url') : '';
  const bytes = url === '' ? Buffer.from(data) : await fetcher.get(url);
  const encoding = await read('coreos.config.data.encoding');
  const tooLargeMessage = `it unpacks to more than ${formatMebibytes(limits.textBytes)}`;
  const decoded = decodeContent(bytes, encoding, limits.textBytes, tooLargeMessage);
  if (decoded.ok) return decoded.bytes;
  throw new Error(decoded.reason);
}

async function readVmwareMetadata(read: KeyReader): Promise<Metadata> {
  const network = new Map<string, string>();
  const copyKey = async (key: string): Promise<boolean> => {
    const value = await read(key);
    if (value !== '') network.set(key, value);
    return value !== '';
  };
  const forEachIndex = async (visit: (index: number) => Promise<boolean>): Promise<void> => {
    let index = 0;
    while (await visit(index)) index += 1;
  };
  await forEachIndex((n) => copyKey(`dns.server.${n}`));
  await forEachIndex((n) => copyKey(`dns.domain.${n}`));
  const addresses: { -readonly [Name in keyof Addresses]: Addresses[Name] } = {};
  await forEachIndex(async (n) => {
    const interfaceKey = `interface.${n}`;
    const interfaceKeysSet = [
      await copyKey(`${interfaceKey}.name`),
      await copyKey(`${interfaceKey}.mac`),
      await copyKey(`${interfaceKey}.dhcp`),
    ];
    const role = await read(`${interfaceKey}.role`);
    await forEachIndex(async (m) => {
      const key = `${interfaceKey}.ip.${m}.address`;
      if (!(await copyKey(key))) return false;
      const text = network.get(key) ?? '';
      const [address] = parseCidr(text)?.address.split('/') ?? [];
      if (address === undefined) throw new Error(`invalid CIDR address: ${text}`);
      const family = isIP(address) === 4 ? 'Ipv4' : 'Ipv6';
      if (role === 'public' || role === 'private') addresses[`${role}${family}`] = address;
      else if (role !== '') throw new Error(`unrecognized role: ${JSON.stringify(role)}`);
      return true;
    });
    await forEachIndex(async (m) => {
      const route = `${interfaceKey}.route.${m}`;
      const routeKeysSet = [
        await copyKey(`${route}.gateway`),
        await copyKey(`${route}.destination`),
      ];
      return routeKeysSet.includes(true);
    });
    return interfaceKeysSet.includes(true);
  });
  const hostname = await read('hostname');
  return { hostname, sshKeys: [], addresses, network: Object.fromEntries(network) };
}
