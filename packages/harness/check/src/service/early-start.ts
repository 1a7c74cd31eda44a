// The round in which services start while their dependencies are down. After a reboot, Docker starts every container
// that has a restart policy at once, and ignores `depends_on`.
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { listNodes, listTargetServices } from './project.js';
import type { Service, ServiceLayout } from './project.js';

export const earlyStartName = 'start-before-dependencies';

/** About as long as a database takes to start. */
const outageMs = 4_000;
const restMs = 1_500;

/**
 * Returns one round, or none if no such service has a dependency. The dependencies refuse connections instead of being
 * stopped. That looks the same to a service that is starting, needs no boot, and lets all services have their turn at once.
 */
export function listEarlyStarts(layout: ServiceLayout): readonly Round[] {
  const refusals = listTargetServices(layout).flatMap((service): ScheduledFault | [] => {
    const peers = listNodes(layout.services.filter((other) => mayNeed(service, other)));
    return service.hasRestartPolicy === true && peers.length > 0
      ? { kind: 'refuse', nodes: service.nodes, peers, atMs: 0 }
      : [];
  });
  if (refusals.length === 0) return [];
  const crash = {
    kind: 'kill-unit',
    nodes: refusals.flatMap(({ nodes }) => nodes),
    atMs: 0,
  } as const;
  return [{ name: earlyStartName, restMs, holdMs: outageMs, faults: [...refusals, crash] }];
}

/** Many files omit `depends_on`. A wrong guess does no harm, because any service may start last after a reboot. */
function mayNeed({ dependencies = [], hasVolume }: Service, other: Service): boolean {
  return (
    other.nodes.some((node) => dependencies.includes(node)) ||
    (hasVolume === false && other.hasVolume === true)
  );
}
