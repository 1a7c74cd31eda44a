// Finds the nodes on which a program of the user may run during a check.
import type { ServiceCluster } from './service-cluster.js';

/** A unit that has completed counts too, because it may have left a container running. */
export async function listUserNodes(
  cluster: Pick<ServiceCluster, 'status' | 'fleet'>,
): Promise<readonly string[]> {
  const nodes = (await cluster.status()).nodes
    .filter(({ removed }) => removed !== true)
    .map(({ name, userUnits = [] }) => ({
      name,
      units: userUnits.filter(({ state }) => state !== 'skipped'),
    }));
  const unitNames = new Set(nodes.flatMap(({ units }) => units.map(({ name }) => name)));
  const fleetUnits = await Promise.all(
    [...unitNames].map((name) =>
      cluster
        .fleet()
        .unit(name)
        .catch(() => undefined),
    ),
  );
  // If the node of a fleet unit fails, fleet may move the unit to any other node.
  const hasMovableUnit = fleetUnits.some((unit) => unit?.places.length === 1);
  return nodes.filter(({ units }) => hasMovableUnit || units.length > 0).map(({ name }) => name);
}
