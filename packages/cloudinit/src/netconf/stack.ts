// Resolves stacked interfaces, such as a VLAN on a bond on two network cards.
import { failed } from './interfaces.js';
import type { Device, Interface, Settings } from './interfaces.js';

export type Layer = {
  readonly name: string;
  readonly settings: Settings;
  readonly device?: Device;
  /** The names of the interfaces that this one is stacked on. */
  readonly below: readonly string[];
};

const levelsMax = 50;

/** Returns the interfaces sorted by name. If two layers have the same name, the later one wins. */
export function stackInterfaces(given: readonly Layer[]): Interface[] {
  const layers = new Map<string, Layer>();
  for (const layer of given) {
    layers.set(layer.name, layer);
    for (const name of layer.below) {
      // Add a network card that has no stanza of its own.
      if (!layers.has(name)) layers.set(name, { name, settings: { kind: 'none' }, below: [] });
    }
  }
  const sorted = [...layers.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const above = new Map(sorted.map(({ name }) => [name, [] as Layer[]]));
  for (const layer of sorted) {
    for (const name of layer.below) {
      // As in the original, nothing can be stacked on a VLAN.
      if (layers.get(name)?.device?.kind !== 'vlan') above.get(name)?.push(layer);
    }
  }
  const depths = new Map<string, number>();
  const depthOf = (name: string, level: number): number => {
    const known = depths.get(name);
    if (known !== undefined) return known;
    // The limit also stops the recursion if there is a cycle.
    if (level > levelsMax) {
      throw failed(
        `interfaces are stacked too deeply or in a cycle, including ${JSON.stringify(name)}`,
      );
    }
    const depth = (above.get(name) ?? []).reduce(
      (most, other) => Math.max(most, depthOf(other.name, level + 1) + 1),
      0,
    );
    depths.set(name, depth);
    return depth;
  };
  return sorted.map(({ name, settings, device }) => ({
    name,
    settings,
    depth: depthOf(name, 0),
    above: (above.get(name) ?? []).map((other) => ({
      kind: other.device?.kind === 'vlan' ? 'VLAN' : 'Bond',
      name: other.name,
    })),
    ...(device && { device }),
  }));
}
