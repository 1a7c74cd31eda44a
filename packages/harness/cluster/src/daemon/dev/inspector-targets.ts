// Finds the programs of a cluster whose development code opens an inspector, and names them.
import { findInspectorPort, opensInspector } from '../../model/installation/inspector-code.js';
import type { DiscoveryHandle, InspectorAccess, NodeHandle } from '../../model/runtime/runtime.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { components, discoveryName, findUnit } from '../../model/installation/components.js';

/** Returns access to each open inspector, keyed by the name that `nameInspector` returns. */
export function listInspectorTargets(
  nodes: ReadonlyMap<string, NodeHandle>,
  discovery: DiscoveryHandle,
): ReadonlyMap<string, InspectorAccess> {
  const targets = new Map<string, InspectorAccess>();
  const owners = [...nodes, [discoveryName, discovery] as const];
  for (const component of components) {
    const { program } = component;
    for (const [name, { devDir, inspectorAccess: access }] of owners) {
      if (devDir === undefined || access === undefined || !opensInspector(devDir, program))
        continue;
      targets.set(nameInspector(name, findUnit(component)), {
        host: access.host,
        forward: (input, output) => access.forward(input, output, findInspectorPort(program)),
      });
    }
  }
  return targets;
}

/** Returns `n1` for the store, and a name such as `fleet.service on n1` for another unit. */
export function nameInspector(node: string, unit = storeUnit): string {
  return unit === storeUnit ? node : `${unit} on ${node}`;
}

export function isInspectorOnNode(inspector: string, node: string): boolean {
  return inspector.split(' ').at(-1) === node;
}
