// Describes the workers that are down or have a fault, for the headline. Pure, so it also runs in a
// browser.
import type { DirectedLink, FaultRecord } from '@corral/check';
import { getAffectedNodes } from '@corral/check/faults';
import { formatNodeList } from './node-names.js';
import { hasProblem, isCentral, isWorkerCutOff } from './status.js';
import type { ClusterStatus, NodeStatus } from './status.js';

type View = { readonly status: ClusterStatus; readonly faults: readonly FaultRecord[] };

/** Returns texts such as "worker w1 is killed" and "workers w2 w3 have a disk fault". */
export function describeWorkers(view: View): readonly string[] {
  if (view.status.state === 'stopped') return [];
  const namesByCondition = new Map<string, readonly string[]>();
  for (const worker of listWorkers(view)) {
    for (const condition of new Set(listConditions(worker, view)))
      namesByCondition.set(condition, [...(namesByCondition.get(condition) ?? []), worker.name]);
  }
  return [...namesByCondition].map(([condition, names]) =>
    names.length === 1
      ? `worker ${formatNodeList(names)} ${condition}`
      : `workers ${formatNodeList(names)} ${condition.replace(/^is/, 'are').replace(/^has/, 'have')}`,
  );
}

/** Whether something is wrong with a worker, and no fault is aimed at anything else. */
export function affectsOnlyWorkers(view: View): boolean {
  const names = listWorkers(view).map(({ name }) => name);
  return (
    (describeWorkers(view).length > 0 || listWorkers(view).some(hasProblem)) &&
    view.faults.every(({ spec }) =>
      'node' in spec
        ? getAffectedNodes(spec).every((name) => names.includes(name))
        : 'links' in spec && findLinkTargets(spec.links, names).length > 0,
    )
  );
}

function listWorkers({ status }: View): readonly NodeStatus[] {
  return status.nodes.filter((node) => !isCentral(node));
}

/** Lists what is wrong with a worker, as phrases that follow its name, such as "is cut off". */
function listConditions(worker: NodeStatus, view: View): readonly string[] {
  if (worker.faults.includes('power-loss')) return ['lost power'];
  if (worker.faults.includes('corrupt')) return ['was killed by a corrupt fault'];
  if (worker.state !== 'running') return [`is ${worker.state}`];
  const names = listWorkers(view).map(({ name }) => name);
  const isCutOff = isWorkerCutOff(worker, view.status);
  const conditions = view.faults.flatMap(({ spec }) => {
    if ('links' in spec)
      return !isCutOff && findLinkTargets(spec.links, names).includes(worker.name)
        ? 'has a link fault'
        : [];
    if (!('node' in spec) || !getAffectedNodes(spec).includes(worker.name)) return [];
    return spec.unit === undefined ? `has a ${spec.kind} fault` : `has ${spec.unit} paused`;
  });
  return [
    ...(worker.damage === undefined ? [] : ['is damaged']),
    ...(isCutOff ? ['is cut off'] : []),
    ...conditions,
  ];
}

/**
 * Returns the workers at which a link fault is aimed. The isolation of any node also cuts a link of
 * every worker, but is not aimed at all of them.
 */
function findLinkTargets(
  links: readonly DirectedLink[],
  workers: readonly string[],
): readonly string[] {
  const coversLinks = (names: readonly string[]): boolean =>
    links.every(({ from, to }) => names.includes(from) || names.includes(to));
  const nonWorkerPeers = workers.filter((name) =>
    links.some(
      ({ from, to }) => [from, to].includes(name) && !workers.includes(from === name ? to : from),
    ),
  );
  const candidates =
    nonWorkerPeers.length > 0
      ? nonWorkerPeers
      : workers.filter((name) => links.some(({ from, to }) => from === name || to === name));
  return coversLinks(candidates) ? candidates : [];
}
