// Converts the subset of Debian's interfaces(5) format that providers use: stanzas for interfaces,
// bonds and VLANs.
import { maskLength, parseAddress, parseCidr, parseMac } from './addresses.js';
import { defaultIpv4, failed, networkFiles } from './interfaces.js';
import type { Device, NetworkFiles, Route, Settings } from './interfaces.js';
import { stackInterfaces } from './stack.js';
import type { Layer } from './stack.js';

type Options = {
  readonly words: ReadonlyMap<string, readonly string[]>;
  /** Commands to run once the interface is up. */
  readonly commands: readonly string[];
};

export function convertDebian(network: unknown): NetworkFiles {
  if (typeof network !== 'string') throw failed('the network configuration is not a string');
  const problems: string[] = [];
  const layers = splitStanzas(network).flatMap(([start = '', ...lines]) => {
    const [kind = '', ...words] = start.split(/\s+/);
    if (words.length === 0) throw failed(`malformed stanza start ${JSON.stringify(start)}`);
    if (kind === 'auto') return [];
    if (kind !== 'iface') throw failed(`unknown stanza ${JSON.stringify(kind)}`);
    const [name = '', , method = ''] = words;
    if (words.length !== 3) throw failed('incorrect number of attributes');
    const layer = layerOf(name, method, optionsOf(lines), problems);
    return method === 'loopback' && layer.device === undefined ? [] : [layer];
  });
  return networkFiles(stackInterfaces(layers), problems);
}

/** Splits the text into stanzas. Each is a list of lines, starting with its header. */
function splitStanzas(text: string): string[][] {
  const stanzas: string[][] = [];
  for (const raw of text.replace(/\\\r?\n/g, '').split('\n')) {
    const line = raw.trim();
    if (line === '' || line.startsWith('#')) continue;
    if (/^(?:(?:auto|iface|mapping)(?:\s|$)|allow-)/.test(line)) stanzas.push([line]);
    else if (stanzas.length === 0) throw failed(`missing stanza start ${JSON.stringify(line)}`);
    else stanzas.at(-1)?.push(line);
  }
  return stanzas;
}

function optionsOf(lines: readonly string[]): Options {
  const split = lines.map((line) => line.split(/\s+/));
  return {
    words: new Map(split.map(([name = '', ...words]) => [name, words])),
    commands: split.filter(([name]) => name === 'post-up').map((words) => words.slice(1).join(' ')),
  };
}

function layerOf(name: string, method: string, options: Options, problems: string[]): Layer {
  const settings = settingsOf(name, method, options, problems);
  // `hwaddress` is validated on static and DHCP interfaces, but only applied to VLANs.
  const mac = settings.kind === 'none' ? undefined : macOf(name, options);
  const { words } = options;
  const raw = words.get('vlan_raw_device');
  if (raw !== undefined || name.includes('.')) {
    const device: Device = { kind: 'vlan', id: vlanId(name), mac };
    if (raw?.length === 1) return { name, settings, device, below: raw };
    problems.push(`VLAN ${name} has no parent interface: specify one with vlan_raw_device`);
    return { name, settings, device, below: [] };
  }
  const below = words.get('bond-slaves');
  if (below === undefined) return { name, settings, below: [] };
  const bondOptions = ['mode', 'miimon', 'lacp-rate'].flatMap((option) => {
    const [value] = words.get(`bond-${option}`) ?? [];
    return value === undefined ? [] : [[option, value] as const];
  });
  const device: Device = { kind: 'bond', options: Object.fromEntries(bondOptions) };
  return { name, settings, device, below };
}

function settingsOf(name: string, method: string, options: Options, problems: string[]): Settings {
  if (method === 'static') return staticSettings(name, options, problems);
  if (method === 'dhcp') return { kind: 'dhcp' };
  if (method === 'manual' || method === 'loopback') return { kind: 'none' };
  throw failed(`invalid config method ${JSON.stringify(method)}`);
}

function staticSettings(name: string, options: Options, problems: string[]): Settings {
  const leftOut = (what: string): void => {
    problems.push(`interface ${name}: "${what}" is not supported and is ignored`);
  };
  const one = (option: string): string => {
    const words = options.words.get(option) ?? [];
    return words.length === 1 ? (words[0] ?? '') : '';
  };
  const address = parseAddress(one('address'));
  const length = address === undefined ? undefined : maskLength(one('netmask'), address);
  if (address === undefined || length === undefined) {
    throw failed(`malformed static network config for ${JSON.stringify(name)}`);
  }
  const routes: Route[] = [];
  const via = options.words.get('gateway');
  const gateway = parseAddress(one('gateway'));
  if (gateway !== undefined) routes.push({ destination: defaultIpv4, gateway });
  else if (via !== undefined) leftOut(['gateway', ...via].join(' '));
  for (const command of options.commands.filter((text) => text.startsWith('route add'))) {
    const route = routeOf(command);
    if (route !== undefined) routes.push(route);
    else leftOut(`post-up ${command}`);
  }
  const nameservers = (options.words.get('dns-nameservers') ?? []).flatMap((server) => {
    const found = parseAddress(server);
    if (found === undefined) leftOut(`dns-nameservers ${server}`);
    return found ?? [];
  });
  return { kind: 'static', nameservers, addresses: [`${address}/${length}`], routes };
}

/** Parses "route add -net NETWORK[/LENGTH] [netmask MASK] gw GATEWAY". */
function routeOf(command: string): Route | undefined {
  const words = command.split(' ');
  const after = (word: string): string =>
    words.includes(word) ? (words[words.lastIndexOf(word) + 1] ?? '') : '';
  const gateway = parseAddress(after('gw'));
  const cidr = parseCidr(after('-net'));
  if (gateway === undefined) return undefined;
  if (cidr !== undefined) return { destination: cidr.network, gateway };
  const network = parseAddress(after('-net'));
  const length = network === undefined ? undefined : maskLength(after('netmask'), network);
  if (length === undefined) return undefined;
  return { destination: `${network}/${length}`, gateway };
}

function macOf(name: string, { words }: Options): string | undefined {
  const [kind, text, ...others] = words.get('hwaddress') ?? [];
  if (kind !== 'ether' || text === undefined || others.length > 0) return undefined;
  const mac = parseMac(text);
  if (mac === undefined) throw failed(`malformed hwaddress option for ${JSON.stringify(name)}`);
  return mac;
}

/** Returns 7 for both eth0.7 and vlan7. */
function vlanId(name: string): number {
  const digits = (name.includes('.') ? /\.(\d+)$/ : /^vlan(\d+)$/).exec(name)?.[1];
  if (digits === undefined || Number(digits) > 4094) {
    throw failed(`malformed vlan name ${JSON.stringify(name)}`);
  }
  return Number(digits);
}
