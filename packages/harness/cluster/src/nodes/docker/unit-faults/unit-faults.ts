// Kills and pauses single units of a container node, together with their containers.
import { ClusterError, SerialQueue, shellQuote } from '@corral/kit';
import { parseUnitProperties } from '@corral/units';
import type { NodeHandle } from '../../../model/runtime/runtime.js';
import type { UnitFaultControl, UnitTarget } from '../../../model/runtime/unit-faults.js';
import type { NodeDisks } from '../disks/node-disks.js';
import type { ExecResult } from '../exec/exec.js';
import { inventoryScript, parseInventory } from './inventory.js';
import type { Service } from './inventory.js';
import { killScript, pauseScript, resumeOthersScript, unitDownCode } from './scripts.js';

type Node = Pick<NodeHandle, 'plan' | 'inspect'> & {
  runIfUp(script: string): Promise<ExecResult | undefined>;
};

const timeoutSeconds = 30;
const timedOutCode = 124;

export class ContainerUnitFaults implements UnitFaultControl {
  readonly #node: Node;
  readonly #disks: NodeDisks;
  /** The units that should currently be paused, each with its systemd invocation ID. */
  readonly #paused = new Map<string, string>();
  #isResumePending = false;
  readonly #changes = new SerialQueue();

  constructor(node: Node, disks: NodeDisks) {
    this.#node = node;
    this.#disks = disks;
  }

  async listTargets(): Promise<readonly UnitTarget[]> {
    const output = await this.#runWithoutDiskLimit('list the units', inventoryScript, []);
    const { services, unknownContainers } = parseInventory(output);
    return services.map((service) => ({
      name: service.name,
      containers: service.containers.map(({ name }) => name),
      unknownContainers,
      kill: async () => {
        await this.#signal('kill', killScript, service);
        this.#paused.delete(service.name);
      },
      pause: () => this.#signal('pause', pauseScript, service),
    }));
  }

  async hasEnded(unit: string): Promise<boolean> {
    const invocation = this.#paused.get(unit);
    if (invocation === undefined) return true;
    const script = 'systemctl show --property=InvocationID,SubState "$1"';
    const output = await this.#run(`query ${unit}`, script, [unit]);
    if (output !== undefined) {
      const properties = parseUnitProperties(output);
      return (
        properties.get('InvocationID') !== invocation ||
        /^(dead|failed|stop|final|auto-restart)/.test(properties.get('SubState') ?? '')
      );
    }
    const { state } = await this.#node.inspect({ units: false, fresh: true });
    return state === 'killed' || state === 'stopped';
  }

  resume(unit: string): Promise<void> {
    if (this.#paused.delete(unit)) this.#isResumePending = true;
    return this.resumePending();
  }

  /**
   * Resumes all paused units. Call this before a shutdown, which would otherwise wait for a paused
   * container's whole stop timeout.
   */
  resumeAll(): Promise<void> {
    if (this.#paused.size > 0) this.#isResumePending = true;
    this.#paused.clear();
    return this.resumePending();
  }

  adopt(): Promise<void> {
    this.#isResumePending = true;
    return this.resumePending();
  }

  /**
   * Resumes the units that should no longer be paused. Also call this when the node itself resumes, because
   * no unit can be resumed while the whole node is paused.
   */
  resumePending(): Promise<void> {
    if (!this.#isResumePending) return Promise.resolve();
    return this.#changes.run(async () => {
      const output = await this.#run('resume units', resumeOthersScript, [...this.#paused.keys()]);
      this.#isResumePending = output === undefined;
    });
  }

  #signal(verb: string, script: string, service: Service): Promise<void> {
    const { name, invocation, cgroup, containers } = service;
    return this.#changes.run(async () => {
      this.#paused.set(name, invocation);
      const args = [name, invocation, cgroup, ...containers.map(({ id }) => id)];
      await this.#runWithoutDiskLimit(`${verb} ${name}`, script, args);
    });
  }

  async #runWithoutDiskLimit(
    action: string,
    script: string,
    args: readonly string[],
  ): Promise<string> {
    let output = '';
    await this.#disks.withoutLimit(async () => {
      output =
        (await this.#run(action, script, args)) ?? this.#fail(action, 'the node is not running');
    });
    return output;
  }

  /** Runs a script on the node with a timeout. Returns its output, or undefined if the node is not running. */
  async #run(action: string, script: string, args: readonly string[]): Promise<string | undefined> {
    const words = [script, 'sh', ...args].map(shellQuote).join(' ');
    const result = await this.#node.runIfUp(`timeout ${timeoutSeconds} sh -c ${words}`);
    if (result === undefined || result.code === 0) return result?.stdout;
    if (result.code === timedOutCode) this.#fail(action, `timed out after ${timeoutSeconds} s`);
    const details = result.code === unitDownCode ? { isUnitDown: true } : {};
    return this.#fail(action, result.stderr.trim() || `exit code ${result.code}`, details);
  }

  #fail(action: string, reason: string, details = {}): never {
    throw new ClusterError('E_FAILED', `cannot ${action} on ${this.#node.plan.name}: ${reason}`, {
      details,
    });
  }
}
