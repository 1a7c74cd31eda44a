// Resolves stacked interfaces, such as a VLAN on a bond on two network cards.
import { netconfError } from './interfaces.js';
import type { VirtualDevice, NetworkInterface, AddressSettings } from './interfaces.js';

export type InterfaceDeclaration = {
  readonly name: string;
  readonly settings: AddressSettings;
  readonly device?: VirtualDevice;
  /** The names of the interfaces that this one is stacked on. */
  readonly lowerDevices: readonly string[];
};

const stackDepthMax = 50;

/**
 * Converts declarations to interfaces, sorted by name, and finds the VLANs and bonds on top of
 * each. If a name is declared twice, the later declaration wins.
 */
export function resolveStackedInterfaces(
  declarations: readonly InterfaceDeclaration[],
): NetworkInterface[] {
  const declarationsByName = new Map<string, InterfaceDeclaration>();
  for (const declaration of declarations) {
    declarationsByName.set(declaration.name, declaration);
    for (const name of declaration.lowerDevices) {
      // A lower device that is not declared itself is a plain network card without addresses.
      if (!declarationsByName.has(name))
        declarationsByName.set(name, { name, settings: { kind: 'none' }, lowerDevices: [] });
    }
  }
  const sorted = [...declarationsByName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const uppersByName = new Map(sorted.map(({ name }) => [name, [] as InterfaceDeclaration[]]));
  for (const declaration of sorted) {
    for (const name of declaration.lowerDevices) {
      // As in the original, nothing can be stacked on a VLAN.
      if (declarationsByName.get(name)?.device?.kind !== 'vlan')
        uppersByName.get(name)?.push(declaration);
    }
  }
  const depths = new Map<string, number>();
  const computeDepth = (name: string, level: number): number => {
    const cachedDepth = depths.get(name);
    if (cachedDepth !== undefined) return cachedDepth;
    // The limit also stops the recursion if there is a cycle.
    if (level > stackDepthMax) {
      throw netconfError(
        `interfaces are stacked too deeply or in a cycle, including ${JSON.stringify(name)}`,
      );
    }
    const depth = (uppersByName.get(name) ?? []).reduce(
      (maxDepth, upper) => Math.max(maxDepth, computeDepth(upper.name, level + 1) + 1),
      0,
    );
    depths.set(name, depth);
    return depth;
  };
  return sorted.map(({ name, settings, device }) => ({
    name,
    settings,
    depth: computeDepth(name, 0),
    upperDevices: (uppersByName.get(name) ?? []).map((upper) => ({
      kind: upper.device?.kind === 'vlan' ? 'VLAN' : 'Bond',
      name: upper.name,
    })),
    ...(device && { device }),
  }));
}
