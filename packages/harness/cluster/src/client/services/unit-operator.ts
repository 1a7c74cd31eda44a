// Starts the units of a cloud-config whenever they are down after a fault, whatever their restart policy is.
import type { FaultRecord, FaultSpec } from '@corral/check';
import { listStoppedNodes, listUnitsOn } from '@corral/check/service';
import type { ServiceLayout } from '@corral/check/service';
import type { HostCluster } from './service-cluster.js';
import { runForUnit, startScript } from './service-recovery.js';
import type { Operator } from './service-recovery.js';

/** A unit with RemainAfterExit=yes stays active when its processes are killed, so a start would do nothing. */
const startAfterKillScript = `if [ "$(systemctl show --property=SubState -- "$0")" = SubState=exited ]
then systemctl restart --no-block -- "$0"; else ${startScript}; fi`;
/** During a boot, the cloud-config starts the units in its own order. Another node's boot may wait for one that has failed. */
const startIfFailedScript = `if [ "$(systemctl is-active -- "$0")" = failed ]; then ${startScript}; fi`;

export class UnitOperator implements Operator {
  /** A unit without a restart policy may fail while its peers are down, so its start is repeated at this interval. */
  readonly attemptMs = 10_000;
  readonly #cluster: HostCluster;
  readonly #layout: ServiceLayout;
  /** The units that have been killed and not started since, as "NODE UNIT". */
  readonly #killed = new Set<string>();

  constructor(cluster: HostCluster, layout: ServiceLayout) {
    this.#cluster = cluster;
    this.#layout = layout;
  }

  listUnits(node: string): readonly string[] {
    return listUnitsOn(this.#layout, node);
  }

  async during(
    spec: FaultSpec,
    inject: () => Promise<FaultRecord | undefined>,
  ): Promise<FaultRecord | undefined> {
    const record = await inject();
    if ('unit' in spec)
      for (const node of listStoppedNodes(spec)) this.#killed.add(`${node} ${spec.unit}`);
    return record;
  }

  isStarting(node: string): Promise<boolean> {
    return this.#cluster.exec(node, ['systemctl', 'is-active', '--', ...this.listUnits(node)]).then(
      ({ stdout }) => /^(active|activating|failed)$/m.test(stdout),
      () => false,
    );
  }

  async attend(node: string, unit: string, isBooting: boolean): Promise<'unconfirmed'> {
    const script = isBooting
      ? startIfFailedScript
      : this.#killed.delete(`${node} ${unit}`)
        ? startAfterKillScript
        : startScript;
    await runForUnit(this.#cluster, script, node, unit);
    return 'unconfirmed';
  }
}
