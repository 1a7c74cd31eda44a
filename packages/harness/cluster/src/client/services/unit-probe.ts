// Reads a unit's state from each node's systemd. The cluster's status is not enough to wait for a unit: it is
// cached, omits units that were started by hand, and has no substates.
import { formatNodeLabel } from '@corral/check/fault-labels';
import { errorMessage } from '@corral/kit';
import { parseUnitProperties } from '@corral/units';
import { getUserData } from '../../model/plan/cloud-config.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import type { ServiceCluster } from './service-cluster.js';
import { execOnNode } from './exec.js';

type Observation = {
  readonly node: NodeStatus;
  /** `unknown`: the node is down or did not respond. `idle`: the unit is inactive. */
  readonly kind: 'unknown' | 'missing' | 'idle' | 'started';
  /** The unit's ActiveState and SubState in systemd. A wait for either of them succeeds. */
  readonly states: readonly string[];
  readonly text: string;
};

/**
 * Prints the current time and the properties of the unit `$0`. The time comes from the node, because Docker's
 * virtual machine has its own clock.
 */
const showScript = `echo "Now=$(date +%s)"
exec systemctl show --timestamp=unix --property=LoadState,ActiveState,SubState,Result,ActiveEnterTimestamp -- "$0"`;
/**
 * The uptime that a unit needs to count as running. A unit that crashes at startup is `running` for a moment
 * after each restart. The timestamps are whole seconds, so a difference of 2 means at least one second.
 */
const uptimeSecondsMin = 2;
const logLineCount = 10;

export class UnitProbe {
  readonly #cluster: ServiceCluster;
  readonly #unit: string;
  readonly #environment: Environment;
  readonly #nodes: readonly string[] | undefined;
  #observations: readonly Observation[] | undefined;

  /**
   * `unit` includes its type, as in `db.service`. `nodes` defaults to the running nodes that have the
   * unit, of which there must be at least one.
   */
  constructor(
    cluster: ServiceCluster,
    unit: string,
    environment: Environment,
    nodes?: readonly string[],
  ) {
    this.#cluster = cluster;
    this.#unit = unit;
    this.#environment = environment;
    this.#nodes = nodes;
  }

  /** The nodes whose cloud-config lists the unit. */
  get configuredNodes(): readonly string[] {
    return this.#cluster.plan.nodes.flatMap((node) => {
      const data = getUserData(node);
      const units = data.kind === 'cloud-config' ? data.config.units : [];
      return units.some(({ name, mask }) => name === this.#unit && !mask) ? [node.name] : [];
    });
  }

  async isInState(state: string): Promise<boolean> {
    const observations = await this.#observe();
    return observations.length > 0 && observations.every(({ states }) => states.includes(state));
  }

  async #observe(): Promise<readonly Observation[]> {
    const names = this.#nodes;
    const { nodes } = await this.#cluster.status({ units: false });
    const selected = nodes.filter(
      ({ name, state }) => names?.includes(name) ?? state === 'running',
    );
    const all = await Promise.all(selected.map((node) => this.#observeNode(node)));
    this.#observations = names === undefined ? this.#selectHosts(all) : all;
    return this.#observations;
  }

  /** Describes the last observation, with the unit's log on each node where it was not in `state`. */
  async describe(state = ''): Promise<string> {
    const observations = this.#observations ?? (await this.#observe());
    const descriptions = observations.map(async ({ node, states, text }) => {
      const log = states.includes(state) ? [] : await this.#readLog(node);
      return [`${this.#unit} on ${node.name}: ${text}`, ...log].join('\n  ');
    });
    return (await Promise.all(descriptions)).join('\n') || `no running node has ${this.#unit}`;
  }

  /**
   * Selects the nodes that are expected to run the unit. Having the unit file is not enough, because every
   * node has the files of the CoreOS services, and a template provides a file for any instance name.
   */
  #selectHosts(all: readonly Observation[]): readonly Observation[] {
    const configured = this.configuredNodes;
    const hosts = all.filter(
      ({ node, kind }) =>
        kind === 'started' || kind === 'unknown' || configured.includes(node.name),
    );
    return hosts.length > 0 ? hosts : all.filter(({ kind }) => kind === 'idle');
  }

  async #observeNode(node: NodeStatus): Promise<Observation> {
    const unknown = (text: string): Observation => ({ node, kind: 'unknown', states: [], text });
    if (node.state !== 'running') return unknown(`the node is ${node.state}`);
    if (node.faults.includes(formatNodeLabel('pause', this.#unit)))
      return unknown('paused by a fault');
    const command = ['sh', '-c', showScript, this.#unit];
    return execOnNode(this.#cluster, node, command, { environment: this.#environment }).then(
      ({ code, stdout, stderr }) =>
        code === 0
          ? { node, ...parseObservation(stdout) }
          : unknown(`systemctl exited with ${code}: ${stderr.trim()}`),
      (error: unknown) => unknown(errorMessage(error)),
    );
  }

  #readLog(node: NodeStatus): Promise<readonly string[]> {
    return this.#cluster
      .access(node, this.#environment)
      .lastLines(this.#unit, logLineCount)
      .catch((error: unknown) => [errorMessage(error)]);
  }
}

function parseObservation(output: string): Omit<Observation, 'node'> {
  const unit = parseUnitProperties(output);
  const read = (name: string): string => unit.get(name) ?? '';
  const [load, active, sub] = [read('LoadState'), read('ActiveState'), read('SubState')];
  if (load === 'not-found' && active === 'inactive')
    return { kind: 'missing', states: [], text: 'no such unit' };
  const uptimeSeconds = Number(read('Now')) - Number(read('ActiveEnterTimestamp').replace('@', ''));
  const isNew = sub === 'running' && uptimeSeconds < uptimeSecondsMin;
  const details = [
    `${active} (${sub})`,
    ...(load === 'loaded' ? [] : [load]),
    ...(['', 'success'].includes(read('Result')) ? [] : [`result ${read('Result')}`]),
    ...(isNew ? ['but only just started'] : []),
  ];
  return {
    kind: active === 'inactive' ? 'idle' : 'started',
    states: isNew ? [] : [active, sub],
    text: details.join(', '),
  };
}
