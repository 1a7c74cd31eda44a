// The rounds in which one service of a project fails while the others run, or while its queue fills.
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { isStore, listPowerLossNodes } from './project-facts.js';
import type { ProjectFacts } from './project-facts.js';
import { listGroups, listNodes, listTargetServices, sharesNodes } from './project.js';
import type { Service } from './project.js';

/** The kinds of fault that can cause each failure, the best one first. */
const kindsByMode = {
  crash: ['kill-unit', 'kill'],
  silence: ['pause'],
  'power-loss': ['power-loss'],
  cut: ['partition'],
} as const;

type Mode = keyof typeof kindsByMode;

/** A silence outlasts the default timeout of a request, and the shorter ones of most drivers. */
const silenceMs = 5_000;
/** After a restart, the engine extends this rest. */
export const singleRestMs = 500;
const backlogMs = 2_000;
export const backlogSuffix = '-with-backlog';

/**
 * Each service fails alone, so that a wrong guess of its group costs it no round. The stores come first. One replica
 * of a service fails before all of them do, and then comes the whole group.
 */
export function listSingleFailures(facts: ProjectFacts): readonly Round[] {
  const targets = listTargetServices(facts.layout);
  const subjects = listGroups(targets).flatMap((group) => [
    ...group.map((service) => [service]),
    // The failure of all targets has a round of its own.
    ...(group.length > 1 && group.length < targets.length ? [group] : []),
  ]);
  const rank = (services: readonly Service[]): number => Number(!isStore(services, facts));
  return subjects
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((services) => listFailures(services, facts))
    .map((fault) => ({
      restMs: singleRestMs,
      holdMs: fault.kind === 'pause' || fault.kind === 'partition' ? silenceMs : 0,
      faults: [{ ...fault, when: 'writing' }],
    }));
}

/**
 * Crashes each other service while the consumers of a queue are paused, and each worker just after its pause. A queue
 * with a fast worker is nearly always empty, and that worker idle, so a crash alone would rarely lose anything.
 */
export function listCrashesWithBacklog(facts: ProjectFacts): readonly Round[] {
  const targets = listTargetServices(facts.layout);
  const consumers = targets.filter(({ nodes }) =>
    nodes.every((node) => facts.consumerNodes.includes(node)),
  );
  if (consumers.length === 0) return [];
  // The pause of a database stops a worker too, so the workers suffice.
  const workers = consumers.filter((service) => !isStore([service], facts));
  const nodes = listNodes(workers.length > 0 ? workers : consumers);
  const pause = { kind: 'pause', nodes, atMs: 0, when: 'writing' } as const;
  const crashAfter = (first: ScheduledFault, services: readonly Service[]): Round | [] => {
    const group = listNodes(services);
    const [crash] = [
      ...(isStore(services, facts)
        ? createFaults('power-loss', services, group, facts)
        : []
      ).filter((loss) => !loss.nodes.some((node) => first.nodes.includes(node))),
      ...createFaults('crash', services, group, facts),
    ];
    if (crash === undefined) return [];
    const faults = [first, { ...crash, atMs: backlogMs }];
    const name = `${crash.kind}${backlogSuffix}`;
    return { name, group, restMs: singleRestMs, holdMs: backlogMs, faults };
  };
  return [
    ...listGroups(targets.filter((service) => !consumers.includes(service)))
      .toSorted((a, b) => listNodes(a).length - listNodes(b).length)
      .flatMap((services) => crashAfter(pause, services)),
    ...listGroups(workers).flatMap((services) =>
      crashAfter({ ...pause, nodes: listNodes(services), healAtMs: backlogMs }, services),
    ),
  ];
}

function listFailures(
  services: readonly Service[],
  facts: ProjectFacts,
): readonly ScheduledFault[] {
  const nodes = listNodes(services);
  // A service without data loses power too, because its peers then keep connections that nothing closes.
  const modes = Object.keys(kindsByMode) as Mode[];
  const failures = modes.flatMap((mode) => createFaults(mode, services, nodes, facts));
  if (services.length > 1 || nodes.length === 1) return failures;
  // A replica is cut off only if the service has nothing else to be cut off from.
  const hasCut = failures.some(({ kind }) => kind === 'partition');
  const replicaFailures = modes
    .filter((mode) => mode !== 'cut' || !hasCut)
    .flatMap((mode, i) => createFaults(mode, services, [nodes[i % nodes.length] ?? ''], facts));
  return [...replicaFailures, ...failures];
}

/** Returns one fault on `nodes`, or none if the kinds cannot cause the failure without ending another service too. */
function createFaults(
  mode: Mode,
  services: readonly Service[],
  nodes: readonly string[],
  facts: ProjectFacts,
): readonly ScheduledFault[] {
  const { layout, kinds } = facts;
  const unit = services.find((service) => sharesNodes(layout, service))?.unit;
  const candidates = kindsByMode[mode].slice(0, unit === undefined ? undefined : 1);
  const kind = candidates.find((candidate) => kinds.includes(candidate));
  if (kind === 'partition') {
    // A Compose project does not use Corral's own nodes, but a unit may use any.
    const all = layout.isCompose
      ? listNodes(layout.services)
      : [...layout.targets, ...layout.others];
    const peers = all.filter((node) => !nodes.includes(node)).sort();
    return peers.length === 0 ? [] : [{ kind, nodes, peers, atMs: 0 }];
  }
  if (kind === 'power-loss') {
    const hit = listPowerLossNodes(nodes, facts);
    return unit !== undefined || hit.length === 0 ? [] : [{ kind, nodes: hit, atMs: 0 }];
  }
  return kind === undefined ? [] : [{ kind, nodes, ...(unit !== undefined && { unit }), atMs: 0 }];
}
