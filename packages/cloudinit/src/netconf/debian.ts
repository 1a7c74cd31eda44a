// Converts the subset of Debian's interfaces(5) format that providers use: stanzas for interfaces,
// bonds and VLANs.
import { netmaskToPrefixLength, parseAddress, parseCidr, parseMac } from './addresses.js';
import { defaultRouteIpv4, netconfError, buildNetworkdConfig } from './interfaces.js';
import type { VirtualDevice, NetworkdConfig, Route, AddressSettings } from './interfaces.js';
import { resolveStackedInterfaces } from './stack.js';
import type { InterfaceDeclaration } from './stack.js';

type StanzaOptions = {
  readonly argsByName: ReadonlyMap<string, readonly string[]>;
  /** Commands to run once the interface is up. */
  readonly commands: readonly string[];
};

export function convertDebian(network: unknown): NetworkdConfig {
  if (typeof network !== 'string') throw netconfError('the network configuration is not a string');
  const problems: string[] = [];
  const declarations = splitStanzas(network).flatMap(([header = '', ...lines]) => {
    const [kind = '', ...args] = header.split(/\s+/);
    if (args.length === 0) throw netconfError(`malformed stanza start ${JSON.stringify(header)}`);
    if (kind === 'auto') return [];
    if (kind !== 'iface') throw netconfError(`unknown stanza ${JSON.stringify(kind)}`);
    const [name = '', , method = ''] = args;
    if (args.length !== 3) throw netconfError('incorrect number of attributes');
    const declaration = parseInterfaceDeclaration(name, method, parseOptions(lines), problems);
    return method === 'loopback' && declaration.device === undefined ? [] : [declaration];
  });
  return buildNetworkdConfig(resolveStackedInterfaces(declarations), problems);
}

/** Splits the text into stanzas. Each is a list of lines, starting with its header. */
function splitStanzas(text: string): string[][] {
  const stanzas: string[][] = [];
  for (const rawLine of text.replace(/\\\r?\n/g, '').split('\n')) {
    const line = rawLine.trim();
    if (line === '' || line.startsWith('#')) continue;
    if (/^(?:(?:auto|iface|mapping)(?:\s|$)|allow-)/.test(line)) stanzas.push([line]);
    else if (stanzas.length === 0)
      throw netconfError(`missing stanza start ${JSON.stringify(line)}`);
    else stanzas.at(-1)?.push(line);
  }
  return stanzas;
}

function parseOptions(lines: readonly string[]): StanzaOptions {
  const tokenizedLines = lines.map((line) => line.split(/\s+/));
  return {
    argsByName: new Map(tokenizedLines.map(([name = '', ...args]) => [name, args])),
    commands: tokenizedLines
      .filter(([name]) => name === 'post-up')
      .map((args) => args.slice(1).join(' ')),
  };
}

function parseInterfaceDeclaration(
  name: string,
  method: string,
  options: StanzaOptions,
  problems: string[],
): InterfaceDeclaration {
  const settings = parseSettings(name, method, options, problems);
  // `hwaddress` is validated on static and DHCP interfaces, but only applied to VLANs.
  const mac = settings.kind === 'none' ? undefined : parseHwaddress(name, options);
  const { argsByName } = options;
  const rawDevice = argsByName.get('vlan_raw_device');
  if (rawDevice !== undefined || name.includes('.')) {
    const device: VirtualDevice = { kind: 'vlan', id: parseVlanId(name), mac };
    if (rawDevice?.length === 1) return { name, settings, device, lowerDevices: rawDevice };
    problems.push(`VLAN ${name} has no parent interface: specify one with vlan_raw_device`);
    return { name, settings, device, lowerDevices: [] };
  }
  const lowerDevices = argsByName.get('bond-slaves');
  if (lowerDevices === undefined) return { name, settings, lowerDevices: [] };
  const bondOptions = ['mode', 'miimon', 'lacp-rate'].flatMap((option) => {
    const [value] = argsByName.get(`bond-${option}`) ?? [];
    return value === undefined ? [] : [[option, value] as const];
  });
  const device: VirtualDevice = { kind: 'bond', options: Object.fromEntries(bondOptions) };
  return { name, settings, device, lowerDevices };
}

function parseSettings(
  name: string,
  method: string,
  options: StanzaOptions,
  problems: string[],
): AddressSettings {
  if (method === 'static') return parseStaticSettings(name, options, problems);
  if (method === 'dhcp') return { kind: 'dhcp' };
  if (method === 'manual' || method === 'loopback') return { kind: 'none' };
  throw netconfError(`invalid config method ${JSON.stringify(method)}`);
}

function parseStaticSettings(
  name: string,
  options: StanzaOptions,
  problems: string[],
): AddressSettings {
  const reportIgnored = (directive: string): void => {
    problems.push(`interface ${name}: "${directive}" is not supported and is ignored`);
  };
  const getSingleArg = (option: string): string => {
    const args = options.argsByName.get(option) ?? [];
    return args.length === 1 ? (args[0] ?? '') : '';
  };
  const address = parseAddress(getSingleArg('address'));
  const prefixLength =
    address === undefined ? undefined : netmaskToPrefixLength(getSingleArg('netmask'), address);
  if (address === undefined || prefixLength === undefined) {
    throw netconfError(`malformed static network config for ${JSON.stringify(name)}`);
  }
  const routes: Route[] = [];
  const gatewayArgs = options.argsByName.get('gateway');
  const gateway = parseAddress(getSingleArg('gateway'));
  if (gateway !== undefined) routes.push({ destination: defaultRouteIpv4, gateway });
  else if (gatewayArgs !== undefined) reportIgnored(['gateway', ...gatewayArgs].join(' '));
  for (const command of options.commands.filter((text) => text.startsWith('route add'))) {
    const route = parseRouteCommand(command);
    if (route !== undefined) routes.push(route);
    else reportIgnored(`post-up ${command}`);
  }
  const nameservers = (options.argsByName.get('dns-nameservers') ?? []).flatMap((server) => {
    const serverAddress = parseAddress(server);
    if (serverAddress === undefined) reportIgnored(`dns-nameservers ${server}`);
    return serverAddress ?? [];
  });
  return { kind: 'static', nameservers, addresses: [`${address}/${prefixLength}`], routes };
}

/** Parses "route add -net NETWORK[/LENGTH] [netmask MASK] gw GATEWAY". */
function parseRouteCommand(command: string): Route | undefined {
  const args = command.split(' ');
  const argAfter = (keyword: string): string =>
    args.includes(keyword) ? (args[args.lastIndexOf(keyword) + 1] ?? '') : '';
  const gateway = parseAddress(argAfter('gw'));
  const cidr = parseCidr(argAfter('-net'));
  if (gateway === undefined) return undefined;
  if (cidr !== undefined) return { destination: cidr.network, gateway };
  const network = parseAddress(argAfter('-net'));
  const prefixLength =
    network === undefined ? undefined : netmaskToPrefixLength(argAfter('netmask'), network);
  if (prefixLength === undefined) return undefined;
  return { destination: `${network}/${prefixLength}`, gateway };
}

function parseHwaddress(name: string, { argsByName }: StanzaOptions): string | undefined {
  const [kind, text, ...extraArgs] = argsByName.get('hwaddress') ?? [];
  if (kind !== 'ether' || text === undefined || extraArgs.length > 0) return undefined;
  const mac = parseMac(text);
  if (mac === undefined)
    throw netconfError(`malformed hwaddress option for ${JSON.stringify(name)}`);
  return mac;
}

/** Returns 7 for both eth0.7 and vlan7. */
function parseVlanId(name: string): number {
  const digits = (name.includes('.') ? /\.(\d+)$/ : /^vlan(\d+)$/).exec(name)?.[1];
  if (digits === undefined || Number(digits) > 4094) {
    throw netconfError(`malformed vlan name ${JSON.stringify(name)}`);
  }
  return Number(digits);
}
