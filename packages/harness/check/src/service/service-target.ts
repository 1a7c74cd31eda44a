// The user's service as the target of a schedule.
import { setMaxListeners } from 'node:events';
import { ClusterError, errorMessage, systemClock } from '@corral/kit';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { FaultInjector, NodeControl, Target } from '../engine/target.js';
import { isAcknowledgedWrite } from '../engine/traffic.js';
import { isVerificationDue } from '../engine/verification-budget.js';
import { hold } from '../engine/waits.js';
import { probe } from '../workload/service-workload.js';
import { Workload } from '../workload/workload.js';
import { BypassDetector } from './bypass-detector.js';
import type { ServiceLayout } from './project.js';
import { describeTimeout, withRecoveryCommand } from './manual-recovery.js';
import type { RecoveryOptions } from './manual-recovery.js';
import { NodeReadiness } from './node-readiness.js';
import type { RunningWorkload } from './node-readiness.js';
import { waitForNode, waitForWrites } from './overtime.js';
import { ServiceRoles } from './service-roles.js';
import { UnexpectedExits } from './unexpected-exits.js';
import type { ExitSource } from './unexpected-exits.js';

/** The part of a cluster that a schedule needs. */
export interface FaultableService extends FaultInjector, ExitSource {
  readonly layout: ServiceLayout;
  /** The nodes that may run any unit of the user, selected or not. Default: the layout's targets. */
  readonly userNodes?: readonly string[];
  /** All units of the user, selected or not. */
  readonly userUnits?: readonly string[];
  /** Starts the node's units if they are down, and waits until they stay up. Describes those that do not. */
  restoreUnit(node: string, withinMs: number, signal?: AbortSignal): Promise<string | undefined>;
}

/** A single acknowledgment may be the late response to a write from before the fault. */
const recoveryWrites = 10;
const unitCheckMs = 5_000;
/** A service that has lost data may never recover, so a slow recovery is verified at this interval. */
const verifyIntervalMs = 10_000;
/** A unit that has exited by itself has recovered once it has run for this long without another exit. */
const stableMs = 15_000;
const exitCheckMs = 2_000;
/** A unit is in a crash loop only if it has exited this often since the healing. */
const loopExitsMin = 3;

export class ServiceTarget implements Target {
  readonly layout: ServiceLayout;
  readonly clients: readonly RunningWorkload[];
  readonly control: NodeControl;
  readonly bypassDetector: BypassDetector;
  /** What the clients could not show, with the reasons. */
  readonly notCovered = new Set<string>();
  /** False if the last wait for a recovery did not see it. */
  isRecovered = true;
  readonly exits: UnexpectedExits;
  /** When the recovery command was started, and after which faults. */
  readonly manualRecoveries: { readonly at: number; readonly after: string }[] = [];
  readonly #recover: RecoveryOptions['recover'];
  readonly #watchRecovery: RecoveryOptions['watchRecovery'];
  readonly #service: FaultableService;
  readonly #workloads: readonly RunningWorkload[];
  readonly #recoveryMs: number;
  readonly #signal: AbortSignal;
  readonly #roles: ServiceRoles;
  readonly #readiness: NodeReadiness;
  #lastFaults = '';
  #verifiedSize = 0;
  #hasAnomaly = false;

  constructor(
    service: FaultableService,
    workloads: readonly RunningWorkload[],
    options: RecoveryOptions,
  ) {
    this.layout = service.layout;
    this.#workloads = workloads;
    // A workload of etcd must also recover, but its writes say nothing about the service.
    const serviceClients = workloads.filter((workload) => !(workload instanceof Workload));
    this.clients = serviceClients.length > 0 ? serviceClients : workloads;
    this.#service = service;
    this.exits = new UnexpectedExits(service);
    this.#recover = options.recover;
    this.#watchRecovery = options.watchRecovery;
    this.#recoveryMs = options.recoveryMs ?? recoveryTimeoutMs;
    this.#signal = AbortSignal.any([options.signal ?? []].flat());
    setMaxListeners(0, this.#signal);
    this.#roles = new ServiceRoles(this.clients, service.layout.clientNodes, this.#signal);
    this.#readiness = new NodeReadiness(this.clients, this.#recoveryMs);
    const { userNodes = service.layout.targets } = service;
    this.bypassDetector = new BypassDetector(service, userNodes, serviceClients);
    this.control = {
      inject: (spec, injectOptions) => this.bypassDetector.inject(spec, injectOptions),
      // Replace the error's code, so that a timeout of Corral's own does not count against the service.
      heal: (faults) =>
        this.bypassDetector.heal(faults).catch((cause: unknown) => {
          throw new ClusterError('E_FAILED', `cannot heal the faults: ${errorMessage(cause)}`, {
            cause,
          });
        }),
      isReplaced: (isolation) => this.#roles.isReplaced(isolation),
      isUp: async (node, isHealed) =>
        isHealed && (await service.restoreUnit(node, unitCheckMs, this.#signal)) === undefined,
      createCatchUpTest: () => Promise.resolve(this.#createCatchUpTest()),
    };
  }

  /** Learns how the service behaves without faults, and returns the nodes that acknowledge writes. */
  async observeBaseline(): Promise<readonly string[]> {
    const { clientNodes, nodesByUnit } = this.layout;
    const omitted = (this.#service.userUnits ?? []).filter((unit) => !(unit in nodesByUnit));
    if (omitted.length > 0)
      this.notCovered.add(`${omitted.join(' and ')} (not among the checked units)`);
    await this.#readiness.waitForFirstResponses(clientNodes, this.#signal);
    const writers = await this.#roles.observeWriters();
    const { unresponsive } = this.#readiness;
    this.#readiness.needsWrites = writers.length === clientNodes.length;
    if (unresponsive.length > 0)
      this.notCovered.add(
        `nodes that hang (requests via ${unresponsive.join(' and ')} timed out even before the first fault)`,
      );
    if (this.clients.every((workload) => workload[probe].hasAnomaly === undefined))
      this.notCovered.add(
        'a read after each round (the client does not declare that its read is repeatable)',
      );
    return writers;
  }

  async findPrimaries(replicas: readonly string[]): Promise<readonly string[]> {
    if (replicas.length === 1) return replicas;
    return (await this.#roles.findPrimaries()).filter((node) => replicas.includes(node));
  }

  /** Also resolves if an anomaly is confirmed in the meantime. */
  async waitUntilReady(after: string): Promise<void> {
    this.isRecovered = false;
    this.#lastFaults = after;
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, this.#signal]);
    setMaxListeners(0, signal);
    const verifyRepeatedly = async (): Promise<void> => {
      while (!this.#hasAnomaly) {
        await systemClock.sleep(verifyIntervalMs, { signal });
        if (this.#isVerificationDue) await this.#verify(signal).catch(describeTimeout);
      }
    };
    const recovery = this.#withRecoveryCommand(() => this.#waitForRecovery(after, signal), signal);
    await Promise.race([recovery, verifyRepeatedly()]).finally(() => ended.abort());
  }

  /** Waits for another recovery if a unit has exited since `since`, because that may have started a crash loop. */
  async confirmRecovery(since: number): Promise<void> {
    const exits = await Promise.all(this.layout.targets.map((node) => this.exits.update(node)));
    if (exits.flat().some(({ at }) => at >= since)) await this.waitUntilReady(this.#lastFaults);
  }

  async hasAnomaly(): Promise<boolean> {
    if (this.#hasAnomaly) return true;
    if (!this.#isVerificationDue) {
      this.notCovered.add('a read after every round (a long history is read less often)');
      return false;
    }
    this.#verifiedSize = this.#size;
    const verify = () =>
      this.#verify(this.#signal).catch((cause: unknown) => {
        throw new ClusterError(
          'E_TIMEOUT',
          `the service did not recover: ${describeTimeout(cause)}`,
          { cause },
        );
      });
    await this.#withRecoveryCommand(verify, this.#signal);
    return this.#hasAnomaly;
  }

  get #size(): number {
    return this.clients.reduce((sum, { history }) => sum + history.operations.length, 0);
  }

  get #isVerificationDue(): boolean {
    return isVerificationDue(this.#size, this.#verifiedSize);
  }

  async #verify(signal: AbortSignal): Promise<void> {
    for (const workload of this.clients) {
      if ((await workload[probe].hasAnomaly?.(this.#recoveryMs, signal)) === true)
        this.#hasAnomaly = true;
    }
  }

  #withRecoveryCommand(wait: () => Promise<void>, signal: AbortSignal): Promise<void> {
    return withRecoveryCommand(wait, {
      recover: this.#recover,
      watchRecovery: this.#watchRecovery,
      recoveryMs: this.#recoveryMs,
      signal,
      onCommand: () =>
        this.manualRecoveries.push({ at: systemClock.now(), after: this.#lastFaults }),
    });
  }

  async #waitForRecovery(after: string, signal: AbortSignal): Promise<void> {
    const { targets, clientNodes } = this.layout;
    const deadline = systemClock.now() + this.#recoveryMs;
    const clientProblems = Promise.all([
      ...this.#workloads.map((workload) =>
        waitForWrites(workload, recoveryWrites, this.#recoveryMs, signal).then(
          () => [],
          describeTimeout,
        ),
      ),
      ...clientNodes.map((node) => this.#waitForNode(node, signal)),
    ]);
    const clientsSettled = new AbortController();
    setMaxListeners(0, clientsSettled.signal);
    const settledAt = Promise.allSettled([clientProblems]).then(() => {
      clientsSettled.abort();
      return systemClock.now();
    });
    const downNodes: string[] = [];
    const unitProblems = targets.map(async (node) => {
      const problem = await this.#watchUnits(node, clientsSettled.signal, signal);
      if (problem !== undefined) downNodes.push(node);
      return problem ?? [];
    });
    const problems = (await Promise.all([...unitProblems, clientProblems])).flat(2);
    if (problems.length > 0)
      throw new ClusterError(
        'E_TIMEOUT',
        `the service did not recover within ${this.#recoveryMs / 1_000} s after ${after}: ${problems.join('; ')}`,
        { details: downNodes.length === 0 ? {} : { downNodes } },
      );
    this.isRecovered = true;
    if ((await settledAt) > deadline)
      this.notCovered.add(
        `a recovery within ${this.#recoveryMs / 1_000} s (the clients saw it only later, but too few requests failed to blame the service)`,
      );
    // A replaced primary discards its writes only when it steps down, so a read before that proves little.
    await this.#roles.findPrimaries(signal);
  }

  /**
   * Returns the problem of a node whose units do not stay up. It keeps checking them until `clientsSettled`, because a
   * unit may exit some time after the healing, for example when it notices that its lease has expired.
   */
  async #watchUnits(
    node: string,
    clientsSettled: AbortSignal,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const since = systemClock.now();
    let knownExits = 0;
    let runningSince = Infinity;
    for (;;) {
      signal.throwIfAborted();
      const haveClientsSettled = clientsSettled.aborted;
      const problem = await this.#service.restoreUnit(node, this.#recoveryMs, signal);
      if (problem !== undefined) return problem;
      if (!haveClientsSettled) {
        await hold(unitCheckMs, clientsSettled);
        continue;
      }
      const exits = await this.exits.update(node);
      const last = exits.at(-1);
      if (last === undefined || last.at < since - stableMs) return undefined;
      // The delay before a restart does not count, so the time runs only once the unit has been seen after its exit.
      runningSince =
        exits.length > knownExits ? Infinity : Math.min(runningSince, systemClock.now());
      knownExits = exits.length;
      if (systemClock.now() - runningSince >= stableMs) return undefined;
      const count = exits.filter(({ unit, at }) => unit === last.unit && at >= since).length;
      if (last.at >= since + this.#recoveryMs && count >= loopExitsMin)
        return `${last.unit} keeps exiting on ${node} (${count} times, last with ${last.status})`;
      await hold(exitCheckMs, signal);
    }
  }

  /** Returns the problem of a node that does not get ready. */
  async #waitForNode(node: string, signal: AbortSignal): Promise<readonly string[]> {
    const since = systemClock.now();
    // Reading a copy costs as much as a verification.
    const readsCopy = this.#isVerificationDue;
    let problem: string | undefined = 'its requests time out';
    const isReady = async (): Promise<boolean> => {
      problem = await this.#readiness.findProblem(node, since, readsCopy, signal);
      return problem === undefined;
    };
    if (await waitForNode(this.clients, node, isReady, this.#recoveryMs, signal)) return [];
    signal.throwIfAborted();
    return [`${node} is not ready: ${problem}`];
  }

  #createCatchUpTest(): (node: string) => Promise<boolean> {
    const readiness = this.#readiness;
    const lastWrites = new Map(
      this.clients.map((workload) => [
        workload,
        workload.history.operations.findLast(isAcknowledgedWrite),
      ]),
    );
    let since: number | undefined;
    return async (node) => {
      since ??= systemClock.now();
      const reader = readiness.findCopyReader(node);
      if (reader === undefined) {
        this.notCovered.add(
          "a crash at the very moment of catching up (it needs a repeatable read of a node's copy)",
        );
        return (await readiness.findProblem(node, since, false, this.#signal)) === undefined;
      }
      const copy = await readiness.readCopy(node, this.#signal);
      return typeof copy === 'object' && copy.includes(lastWrites.get(reader)?.key ?? '');
    };
  }
}
