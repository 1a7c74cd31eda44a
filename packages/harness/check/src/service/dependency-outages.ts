// The rounds in which every service finds its dependencies down. The other services refuse its connections instead of
// being stopped. That looks the same to it, needs no boot, and lets all services have their turn at once.
import type { Round, ScheduledFault } from '../engine/schedule.js';
import type { ProjectFacts } from './project-facts.js';
import { listNodes, listTargetServices } from './project.js';
import type { Service, ServiceLayout } from './project.js';
import { singleRestMs } from './single-failures.js';

export const longOutageName = 'long-outage';

/** About as long as a machine takes to reboot, which outlasts the few retries that many clients allow. */
const longOutageMs = 20_000;
/** About as long as a database takes to start. */
const earlyStartMs = 4_000;

/** Returns the round in which the services keep running, or none if the project has only one group. */
export function listLongOutages({ layout }: ProjectFacts): readonly Round[] {
  const faults = listRefusals(listTargetServices(layout), layout);
  if (faults.length === 0) return [];
  return [{ name: longOutageName, restMs: singleRestMs, holdMs: longOutageMs, faults }];
}

/** After a reboot, Docker starts every container that has a restart policy at once, and ignores `depends_on`. */
export function listEarlyStarts({ layout, startMs }: ProjectFacts): readonly Round[] {
  const services = listTargetServices(layout).filter(
    (service) =>
      service.hasRestartPolicy === true && layout.services.some((other) => mayNeed(service, other)),
  );
  if (services.length === 0) return [];
  const crash = { kind: 'kill-unit', nodes: listNodes(services), atMs: 0 } as const;
  // A program that starts slowly makes its first connection late.
  const holdMs = Math.max(earlyStartMs, 1_000 * Math.ceil(1 + startMs / 1_000));
  const faults = [...listRefusals(services, layout), crash];
  return [{ name: 'start-before-dependencies', restMs: singleRestMs, holdMs, faults }];
}

/** A refusal works in both directions, so each pair of services needs only one. */
function listRefusals(
  services: readonly Service[],
  layout: ServiceLayout,
): readonly ScheduledFault[] {
  return services.flatMap((service, i) => {
    const done = services.slice(0, i + 1);
    const others = layout.services.filter((other) => !done.includes(other));
    const peers = listNodes(others.filter((other) => mayNeed(service, other))).filter(
      (node) => !service.nodes.includes(node),
    );
    return peers.length === 0 ? [] : { kind: 'refuse', nodes: service.nodes, peers, atMs: 0 };
  });
}

/** Many files omit `depends_on`, so only replicas are taken to work without each other, unless the file says otherwise. */
function mayNeed(service: Service, other: Service): boolean {
  const dependsOn = ({ dependencies = [] }: Service, { nodes }: Service): boolean =>
    nodes.some((node) => dependencies.includes(node));
  return service.group !== other.group || dependsOn(service, other) || dependsOn(other, service);
}
