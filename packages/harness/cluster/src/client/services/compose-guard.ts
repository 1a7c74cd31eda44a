// Keeps the translation of a Compose project from making a verdict untrue, and adds what only its containers can show.
import { listNodes } from '@corral/check/service';
import type { CheckedService } from '@corral/check/service';
import { noVolumeReason } from '../../model/reach/reach.js';
import type { ComposeStates } from './compose-states.js';
import type { HostCluster } from './service-cluster.js';
import type { ServiceLogs } from './service-logs.js';

/** Returns `service` with the warnings of the project, and of the faults that have missed files. */
export function guardComposeService(
  cluster: Pick<HostCluster, 'plan'>,
  service: CheckedService,
  states: ComposeStates,
  logs: ServiceLogs,
): CheckedService {
  /** The remedy for each node on which a fault has missed files. */
  const remedies = new Map<string, string>();
  return {
    ...service,
    listJobs: () => states.listJobs(),
    listLateJobs: () => states.lateJobs,
    listDataNodes: () => states.listDataNodes(),
    async inject(spec, options) {
      await states.expectFault();
      return service.inject(spec, {
        ...options,
        onReach(reach) {
          // A container that has no volume, and has written no file elsewhere, has nothing to lose.
          const missed = reach.missed.filter(({ message }) => !message.endsWith(noVolumeReason));
          for (const { node, cause, remedy } of missed)
            if (cause === 'outside-disk') remedies.set(node, remedy);
          options.onReach({ ...reach, missed });
        },
      });
    },
    async findClues(since, hitNodes) {
      await states.listJobs();
      const unhealthy = [...(await states.inspect())].filter(
        ([, { health }]) => health === 'unhealthy',
      );
      return [
        ...(await Promise.all(
          states.lateJobs.map((node) => logs.describeExit(node, states.getContainer(node).unit)),
        )),
        ...unhealthy.map(([node]) => `${node} is unhealthy`),
        ...(await logs.listErrors(since, hitNodes)),
      ];
    },
    listWarnings: () => [
      ...toWarning(
        states.lateJobs,
        'exited with code 0 after the first fault, and got no more faults as a job; if it must keep running, give it a "restart" policy',
      ),
      ...toWarning(
        [...remedies.keys()],
        `power losses and disk faults did not cover the files outside volumes; ${[...remedies.values()][0]}`,
      ),
      ...toWarning(
        listSimilarNodes(service, states).filter((node) => !states.isJob(node)),
        'not among the targets, despite the same image; name every service that holds the data with --unit',
      ),
      ...(cluster.plan.compose?.warnings ?? []),
    ],
  };
}

/** The user's choice of the targets may have missed a replica that starts with another command. */
function listSimilarNodes(
  { layout: { targets, services } }: CheckedService,
  states: ComposeStates,
): readonly string[] {
  const images = targets.map((node) => states.getContainer(node).image);
  return listNodes(services).filter(
    (node) => !targets.includes(node) && images.includes(states.getContainer(node).image),
  );
}

function toWarning(nodes: readonly string[], text: string): readonly string[] {
  return nodes.length === 0 ? [] : [`${nodes.join(', ')}: ${text}`];
}
