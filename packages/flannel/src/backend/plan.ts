// Computes the commands that take the kernel from its current state to the desired state. Pure.
import type { Present, PresentDevice } from './present.js';
import { deviceAlias, routeProtocol } from './wiring.js';
import type { Device, Wiring } from './wiring.js';

/** Batch input for `ip` and `bridge`. The `ip` commands must run first. */
export type Commands = { readonly ip: readonly string[]; readonly bridge: readonly string[] };

export function planWiring(wanted: Wiring, present: Present): Commands {
  const { commands, gone } = planDevices(wanted.device, present.devices);
  const isLeft = (entry: string): boolean => !gone.some((name) => entry.includes(` dev ${name}`));
  const entries = planEntries(wanted.entries, present.entries.filter(isLeft));
  return {
    ip: [...commands, ...entries.filter((line) => !line.startsWith('fdb '))],
    bridge: entries.filter((line) => line.startsWith('fdb ')),
  };
}

/** `removedDevices` lists the devices that are deleted or recreated. The kernel drops all their entries. */
export function planDevices(
  wanted: Device | undefined,
  present: readonly PresentDevice[],
): { readonly commands: readonly string[]; readonly gone: readonly string[] } {
  const stale = present.filter((device) => {
    return device.name === wanted?.name ? !isSame(wanted, device) : device.isOwn;
  });
  const gone = stale.map(({ name }) => name);
  const kept = present.find(({ name }) => name === wanted?.name && !gone.includes(name));
  const removals = gone.map((name) => `link del dev ${name}`);
  return { commands: [...removals, ...(wanted ? ensure(wanted, kept) : [])], gone };
}

function ensure(wanted: Device, kept: PresentDevice | undefined): readonly string[] {
  const { name, mac, mtu, vni, port, local, parent } = wanted;
  const rest = `alias ${deviceAlias} up`;
  if (kept === undefined) {
    return [
      `link add ${name} address ${mac} mtu ${mtu} type vxlan id ${vni} dev ${parent} local ${local} dstport ${port} nolearning`,
      `link set dev ${name} ${rest}`,
    ];
  }
  if (kept.mac === mac && kept.mtu === mtu && kept.isOwn && kept.isUp) return [];
  return [`link set dev ${name} address ${mac} mtu ${mtu} ${rest}`];
}

/** Compares settings that cannot be changed while a device exists. */
function isSame(wanted: Device, present: PresentDevice): boolean {
  return (
    present.vni === wanted.vni &&
    present.port === wanted.port &&
    present.local === wanted.local &&
    present.parent === wanted.parent &&
    !present.learns
  );
}

/** An entry with the same key as an old one replaces it atomically, so no packet is lost in between. */
function planEntries(wanted: readonly string[], present: readonly string[]): readonly string[] {
  const had = new Set(present);
  const keys = new Set(wanted.map(keyOf));
  const stale = present.filter((entry) => !keys.has(keyOf(entry)));
  const missing = wanted.filter((entry) => !had.has(entry));
  return [
    ...stale.map((entry) => command('del', entry)),
    ...missing.map((entry) => command('replace', entry)),
  ];
}

function keyOf(entry: string): string {
  return entry.split(' ', 2).join(' ');
}

function command(verb: 'del' | 'replace', entry: string): string {
  const [table = '', ...rest] = entry.split(' ');
  const protocol = table === 'route' ? ` proto ${routeProtocol}` : '';
  return `${table} ${verb} ${rest.join(' ')}${protocol}`;
}
