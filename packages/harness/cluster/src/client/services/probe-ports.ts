// Checks the hosts of a check's probes before its cluster boots, and publishes their ports. Does no I/O.
import { toUnknownHostError } from '@corral/check/service';
import type { HttpProbe } from '@corral/check/service';
import type { ClusterSpec } from '../../model/plan/cluster-plan.js';
import { slotName } from '../../model/plan/node-slots.js';
import { withoutHostPort } from '../../model/plan/rule-syntax.js';

/** Throws ClusterError E_CONFIG for a host that the cluster cannot have. */
export function withProbedPorts(spec: ClusterSpec, probes: readonly HttpProbe[]): ClusterSpec {
  const { publish = [] } = spec;
  const published = publish.map(withoutHostPort);
  const rules = probes
    .flatMap((probe) => listSlots(spec, probe).map((slot) => `${slot}=${probe.port}`))
    .filter((rule) => !published.includes(rule));
  return rules.length === 0 ? spec : { ...spec, publish: [...publish, ...new Set(rules)] };
}

/** Returns the positions of the containers that the probe goes to. A cluster file publishes its ports itself. */
function listSlots(
  { composeProject, cloudConfigs, workers }: ClusterSpec,
  probe: HttpProbe,
): readonly string[] {
  const { host } = probe;
  if (composeProject === undefined) {
    const slots = Array.from({ length: workers }, (_, i): string => slotName('worker', i + 1));
    // A cloud-config may define the host as a unit or a host name. The check looks for it exactly after the boot.
    const names = Object.values(cloudConfigs).flatMap(
      (file) => file?.text.toLowerCase().match(/[\w-]+/g) ?? [],
    );
    if (!slots.includes(host) && !/^n\d+$/.test(host) && !names.includes(host))
      throw toUnknownHostError(probe, slots);
    return [];
  }
  const slots = composeProject.workers.flatMap(({ name, container }, i) =>
    [name, container.service].some((other) => other.toLowerCase() === host)
      ? slotName('worker', i + 1)
      : [],
  );
  if (slots.length > 0) return slots;
  throw toUnknownHostError(probe, [
    ...new Set(composeProject.workers.map(({ container }) => container.service)),
  ]);
}
