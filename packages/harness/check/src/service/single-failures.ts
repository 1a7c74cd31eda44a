// The rounds in which one service of a project fails while the others run, or while its queue fills.
import type { Round, ScheduledFault } from '../engine/schedule.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import {
  hasData,
  listFamilies,
  listGroups,
  listNodes,
  listTargetServices,
  sharesNodes,
} from './project.js';
import type { Service, ServiceLayout } from './project.js';

export type SingleFailure = {
  readonly mode: Mode;
  readonly services: readonly Service[];
  /** Whether all replicas of the services fail. */
  readonly isWhole: boolean;
  readonly round: Round;
};

/** The kinds of fault that can cause each failure, the best one first. */
const kindsByMode = {
  crash: ['kill-unit', 'kill'],
  silence: ['pause', 'partition'],
  'power-loss': ['power-loss'],
} as const;

type Mode = keyof typeof kindsByMode;

/** A silence outlasts the default timeout of a request, and the shorter ones of most drivers. */
const silenceMs = 5_000;
const singleRestMs = 1_500;
const backlogMs = 2_000;
export const backlogSuffix = '-with-backlog';

/** The services with data come first. In each group, one replica fails before all of them do. */
export function listSingleFailures(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
  dataNodes: readonly string[],
): readonly SingleFailure[] {
  const listModes = (services: readonly Service[]): readonly Mode[] =>
    hasData(services, dataNodes) ? ['crash', 'silence', 'power-loss'] : ['crash', 'silence'];
  const fail = (services: readonly Service[], mode: Mode, node?: string): SingleFailure | [] => {
    const round = createRound(layout, kinds, services, mode, node);
    return round === undefined ? [] : { mode, services, isWhole: node === undefined, round };
  };
  const failWhole = (services: readonly Service[]): readonly SingleFailure[] =>
    listModes(services).flatMap((mode) => fail(services, mode));
  /** The replicas take turns, so that each service fails at least once. */
  const failReplicas = (family: readonly Service[]): readonly SingleFailure[] => {
    const modes = listModes(family);
    const turns = Array.from({ length: Math.max(modes.length, family.length) }, (_, i) => i);
    return turns.flatMap((i) => {
      const services = family.filter((_, j) => j === i % family.length);
      const nodes = listNodes(services);
      return fail(services, modes[i] ?? 'crash', nodes[i % nodes.length]);
    });
  };
  const targets = listTargetServices(layout);
  const subjects = listGroups(targets).flatMap((group) => {
    const isShared = group.some((service) => sharesNodes(layout, service));
    const families = isShared ? group.map((service) => [service]) : listFamilies(group);
    // The failure of all targets has a round of its own.
    const isPart = families.length > 1 && !isShared && group.length < targets.length;
    return [
      ...families.map((services) => ({ services, isReplicated: listNodes(services).length > 1 })),
      ...(isPart ? [{ services: group, isReplicated: false }] : []),
    ];
  });
  return subjects
    .toSorted((a, b) => listModes(b.services).length - listModes(a.services).length)
    .flatMap(({ services, isReplicated }) => [
      ...(isReplicated ? failReplicas(services) : []),
      ...failWhole(services),
    ]);
}

/**
 * Crashes each other service while the `consumers` of a queue are paused, and each worker just after its pause. A queue
 * with a fast worker is nearly always empty, and that worker idle, so a crash alone would rarely lose anything.
 */
export function listCrashesWithBacklog(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
  dataNodes: readonly string[],
  consumers: readonly Service[],
): readonly Round[] {
  if (consumers.length === 0 || !kinds.includes('pause')) return [];
  // The pause of a database stops a worker too, so the workers suffice.
  const workers = consumers.filter((service) => !hasData([service], dataNodes));
  const nodes = listNodes(workers.length > 0 ? workers : consumers);
  const pause = { kind: 'pause', nodes, atMs: 0, when: 'writing' } as const;
  const others = listTargetServices(layout).filter(
    ({ unit }) => !consumers.some((consumer) => consumer.unit === unit),
  );
  const crashAfter = (first: ScheduledFault, services: readonly Service[]): Round | [] => {
    const powerLoss = hasData(services, dataNodes)
      ? createRound(layout, kinds, services, 'power-loss', undefined)
      : undefined;
    const [fault] =
      (powerLoss ?? createRound(layout, kinds, services, 'crash', undefined))?.faults ?? [];
    if (fault === undefined) return [];
    const { when: _when, ...crash } = fault;
    const faults = [first, { ...crash, atMs: backlogMs }];
    return {
      name: `${crash.kind}${backlogSuffix}`,
      restMs: singleRestMs,
      holdMs: backlogMs,
      faults,
    };
  };
  return [
    ...listFamilies(others)
      .toSorted((a, b) => listNodes(a).length - listNodes(b).length)
      .flatMap((services) => crashAfter(pause, services)),
    ...listFamilies(workers).flatMap((services) =>
      crashAfter({ ...pause, nodes: listNodes(services), healAtMs: backlogMs }, services),
    ),
  ];
}

/** Returns undefined if none of `kinds` can cause the failure without hitting another service. */
function createRound(
  layout: ServiceLayout,
  kinds: readonly ServiceFaultKind[],
  services: readonly Service[],
  mode: Mode,
  node: string | undefined,
): Round | undefined {
  const unit = services.find((service) => sharesNodes(layout, service))?.unit;
  const candidates = kindsByMode[mode].slice(0, unit === undefined ? undefined : 1);
  const kind = candidates.find((candidate) => kinds.includes(candidate));
  const nodes = (node === undefined ? listNodes(services) : [node]).filter(
    (name) => kind !== 'power-loss' || layout.diskTargets.includes(name),
  );
  if (kind === undefined || nodes.length === 0 || (kind === 'power-loss' && unit !== undefined))
    return undefined;
  const peers = [...layout.targets, ...layout.others].filter((name) => !nodes.includes(name));
  const fault: ScheduledFault = {
    kind,
    nodes,
    ...(unit !== undefined && { unit }),
    ...(kind === 'partition' && { peers }),
    atMs: 0,
    when: 'writing',
  };
  return { restMs: singleRestMs, holdMs: mode === 'silence' ? silenceMs : 0, faults: [fault] };
}
