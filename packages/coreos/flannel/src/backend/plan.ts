// Computes the commands that take the kernel from its current state to the desired state. Does no I/O.
import type { KernelState, KernelDevice } from './kernel-state.js';
import { deviceAlias, routeProtocol } from './desired-state.js';
import type { Device, DesiredState } from './desired-state.js';

/** Batch input for `ip` and `bridge`. The `ip` commands must run first. */
type Commands = { readonly ip: readonly string[]; readonly bridge: readonly string[] };

export function planChanges(desired: DesiredState, current: KernelState): Commands {
  const { commands, removedDevices } = planDevices(desired.device, current.devices);
  const survivesRemoval = (entry: string): boolean =>
    !removedDevices.some((name) => `${entry} `.includes(` dev ${name} `));
  const entries = planEntries(desired.entries, current.entries.filter(survivesRemoval));
  return {
    ip: [...commands, ...entries.filter((line) => !line.startsWith('fdb '))],
    bridge: entries.filter((line) => line.startsWith('fdb ')),
  };
}

/**
 * Returns the commands that create, update or delete devices. `removedDevices` names the devices
 * that are deleted or recreated. The caller needs it, because the kernel drops all entries of such
 * a device.
 */
export function planDevices(
  desired: Device | undefined,
  current: readonly KernelDevice[],
): { readonly commands: readonly string[]; readonly removedDevices: readonly string[] } {
  const stale = current.filter((device) => {
    return device.name === desired?.name
      ? !hasSameFixedSettings(desired, device)
      : device.isManaged;
  });
  const removedDevices = stale.map(({ name }) => name);
  const existing = current.find(
    ({ name }) => name === desired?.name && !removedDevices.includes(name),
  );
  const removals = removedDevices.map((name) => `link del dev ${name}`);
  return {
    commands: [...removals, ...(desired ? planDevice(desired, existing) : [])],
    removedDevices,
  };
}

function planDevice(desired: Device, existing: KernelDevice | undefined): readonly string[] {
  const { name, mac, mtu, vni, port, local, parent } = desired;
  const aliasAndUp = `alias ${deviceAlias} up`;
  if (existing === undefined) {
    return [
      `link add ${name} address ${mac} mtu ${mtu} type vxlan id ${vni} dev ${parent} local ${local} dstport ${port} nolearning`,
      `link set dev ${name} ${aliasAndUp}`,
    ];
  }
  if (existing.mac === mac && existing.mtu === mtu && existing.isManaged && existing.isUp)
    return [];
  return [`link set dev ${name} address ${mac} mtu ${mtu} ${aliasAndUp}`];
}

/** Compares settings that cannot be changed while a device exists. */
function hasSameFixedSettings(desired: Device, current: KernelDevice): boolean {
  return (
    current.vni === desired.vni &&
    current.port === desired.port &&
    current.local === desired.local &&
    current.parent === desired.parent &&
    !current.isLearning
  );
}

/**
 * Returns the commands that turn the `current` entries into the `desired` ones. A changed entry is
 * replaced atomically, so that no packet is lost.
 */
function planEntries(desired: readonly string[], current: readonly string[]): readonly string[] {
  const currentEntries = new Set(current);
  const keys = new Set(desired.map(entryKey));
  const stale = current.filter((entry) => !keys.has(entryKey(entry)));
  const missing = desired.filter((entry) => !currentEntries.has(entry));
  return [
    ...stale.map((entry) => toCommand('del', entry)),
    ...missing.map((entry) => toCommand('replace', entry)),
  ];
}

function entryKey(entry: string): string {
  return entry.split(' ', 2).join(' ');
}

function toCommand(verb: 'del' | 'replace', entry: string): string {
  const [table = '', ...rest] = entry.split(' ');
  const protocol = table === 'route' ? ` proto ${routeProtocol}` : '';
  return `${table} ${verb} ${rest.join(' ')}${protocol}`;
}
