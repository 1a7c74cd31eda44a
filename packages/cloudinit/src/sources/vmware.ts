// Data sources for VMware's guestinfo keys, which an administrator sets for a VM. They are read
// from an OVF environment or queried individually. (coreos-cloudinit 1.9.3, datasource/vmware)
import { isIP } from 'node:net';
import { decodeText, errorMessage } from '@corral/kit';
import type { Run } from '@corral/units';
import { decodeContent } from '../read/content.js';
import { inMebibytes, limits } from '../read/limits.js';
import type { Addresses } from '../read/substitute.js';
import { parseCidr } from '../netconf/addresses.js';
import type { Fetcher } from './fetcher.js';
import { readIfThere, whyNotThere } from './files.js';
import type { Metadata, Source } from './source.js';
import { elementsAt, parseXml } from './xml.js';

/** Reads a key, given without its `guestinfo.` prefix. Resolves to '' if the key is not set. */
type Read = (key: string) => Promise<string>;

/** Reads the keys from an OVF environment file. */
export function ovfSource(file: string, fetcher: Fetcher): Source {
  const read = (): Read => {
    const bytes = readIfThere(file) ?? Buffer.alloc(0);
    try {
      return readerOf(decodeText(bytes));
    } catch (error) {
      throw new Error(`${file}: ${errorMessage(error)}`, { cause: error });
    }
  };
  return {
    type: 'vmware',
    place: file,
    mayAppear: false,
    whyNot: () => whyNotThere(file),
    userData: () => userDataFrom(read(), fetcher),
    metadata: () => metadataFrom(read()),
  };
}

const asker = 'vmware-rpctool';
const instead =
  'pass an OVF environment with -from-vmware-ovf-env=FILE, or a file with -from-file=FILE';

/**
 * Reads the keys through the hypervisor's backdoor channel. That takes special CPU instructions, so
 * VMware's own tool does it.
 */
export function guestinfoSource(productFile: string, run: Run, fetcher: Fetcher): Source {
  const ask: Read = async (key) => {
    const { code, output } = await run(asker, [`info-get guestinfo.${key}`]);
    return code === 0 ? output.replace(/\n$/, '') : '';
  };
  const read = async (): Promise<Read> => {
    const environment = await ask('ovfEnv');
    return environment === '' ? ask : readerOf(environment);
  };
  return {
    type: 'vmware',
    place: 'guestinfo',
    mayAppear: false,
    async whyNot() {
      const product = readIfThere(productFile)?.toString('utf8') ?? '';
      if (!product.startsWith('VMware')) return `this machine is not a VMware guest; ${instead}`;
      const { code } = await run(asker, ['info-get guestinfo.ovfEnv']);
      return code === 127 ? `it needs ${asker} from open-vm-tools; ${instead}` : undefined;
    },
    userData: async () => userDataFrom(await read(), fetcher),
    metadata: async () => metadataFrom(await read()),
  };
}

function readerOf(environment: string): Read {
  const properties = elementsAt(parseXml(environment), 'PropertySection', 'Property');
  const values = new Map(
    properties.map(({ attributes }) => [
      attributes.get('key') ?? '',
      attributes.get('value') ?? '',
    ]),
  );
  return (key) => Promise.resolve(values.get(`guestinfo.${key}`) ?? '');
}

async function userDataFrom(read: Read, fetcher: Fetcher): Promise<Buffer> {
  const data = await read('coreos.config.data');
  const url = data === '' ? await read('coreos.config.url') : '';
  const bytes = url === '' ? Buffer.from(data) : await fetcher.get(url);
  const encoding = await read('coreos.config.data.encoding');
  const complaint = `it unpacks to more than ${inMebibytes(limits.textBytes)}`;
  const decoded = decodeContent(bytes, encoding, limits.textBytes, complaint);
  if (decoded.ok) return decoded.bytes;
  throw new Error(decoded.reason);
}

async function metadataFrom(read: Read): Promise<Metadata> {
  const network = new Map<string, string>();
  const save = async (key: string): Promise<boolean> => {
    const value = await read(key);
    if (value !== '') network.set(key, value);
    return value !== '';
  };
  const count = async (isThere: (index: number) => Promise<boolean>): Promise<void> => {
    let index = 0;
    while (await isThere(index)) index += 1;
  };
  await count((n) => save(`dns.server.${n}`));
  await count((n) => save(`dns.domain.${n}`));
  const addresses: { -readonly [Name in keyof Addresses]: Addresses[Name] } = {};
  await count(async (n) => {
    const card = `interface.${n}`;
    const facts = [
      await save(`${card}.name`),
      await save(`${card}.mac`),
      await save(`${card}.dhcp`),
    ];
    const role = await read(`${card}.role`);
    await count(async (m) => {
      const key = `${card}.ip.${m}.address`;
      if (!(await save(key))) return false;
      const text = network.get(key) ?? '';
      const [address] = parseCidr(text)?.address.split('/') ?? [];
      if (address === undefined) throw new Error(`invalid CIDR address: ${text}`);
      const family = isIP(address) === 4 ? 'Ipv4' : 'Ipv6';
      if (role === 'public' || role === 'private') addresses[`${role}${family}`] = address;
      else if (role !== '') throw new Error(`unrecognized role: ${JSON.stringify(role)}`);
      return true;
    });
    await count(async (m) => {
      const route = `${card}.route.${m}`;
      const ends = [await save(`${route}.gateway`), await save(`${route}.destination`)];
      return ends.includes(true);
    });
    return facts.includes(true);
  });
  const hostname = await read('hostname');
  return { hostname, sshKeys: [], addresses, network: Object.fromEntries(network) };
}
