// The user's service as the target of a schedule.
import { setMaxListeners } from 'node:events';
import { ClusterError, errorMessage, pluralize, systemClock } from '@corral/kit';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { FaultInjector, NodeControl, Target } from '../engine/target.js';
import { hasSucceeded, isAcknowledgedWrite, listSentSince } from '../engine/traffic.js';
import { isVerificationDue } from '../engine/verification-budget.js';
import type { Note } from '../report/facts.js';
import { probe } from '../workload/service-workload.js';
import type { Verification } from '../workload/set-verifier.js';
import { Workload } from '../workload/workload.js';
import { BypassDetector } from './bypass-detector.js';
import { describeTimeout, withRecoveryCommand } from './manual-recovery.js';
import type { RecoveryOptions } from './manual-recovery.js';
import { NodeReadiness } from './node-readiness.js';
import type { RunningWorkload } from './node-readiness.js';
import { waitForNode, waitForStreak, waitForWrites } from './overtime.js';
import { hasSeveralServices, listNodes } from './project.js';
import type { ServiceLayout } from './project.js';
import { ServiceRoles } from './service-roles.js';
import { UnexpectedExits } from './unexpected-exits.js';
import type { ExitSource, UnitExit } from './unexpected-exits.js';
import { ServiceDownError, unitCheckMs, watchUnits } from './unit-watch.js';

/** The part of a cluster that a schedule needs. */
export interface FaultableService extends FaultInjector, ExitSource {
  readonly layout: ServiceLayout;
  /** The nodes that may run any unit of the user, selected or not. Default: the layout's targets. */
  readonly userNodes?: readonly string[];
  /** All units of the user, selected or not. */
  readonly userUnits?: readonly string[];
  /** Returns the nodes on which a service has written to its disk. Default: the layout's `diskTargets`. */
  listDataNodes?(): Promise<readonly string[]>;
  /** Returns the nodes of the jobs that have completed after the first fault. */
  listLateJobs?(): readonly string[];
  /** Called when the service has recovered from a round. */
  endRound?(): void;
  /** Returns what points to the service that has broken since `since`. */
  findClues?(since: number): Promise<readonly string[]>;
  /**
   * Ends the restart delays of the containers that have kept exiting in this round, and returns whether there are any.
   * Docker's delay grows to a minute, so a recovery that has timed out then deserves one more wait.
   */
  skipRestartDelays?(): Promise<boolean>;
  /** Describes the containers that were healthy before the first fault, and are still unhealthy after `withinMs`. */
  findUnhealthy?(withinMs: number, signal?: AbortSignal): Promise<readonly string[]>;
  /** Returns what a report has to say about the containers, and about how the cluster differs from their description. */
  listNotes?(): readonly Note[];
  /**
   * Starts the node's units if they are down, and waits until they stay up. Describes those that do not. Rejects with
   * `ServiceDownError` if one is down, and must not be started.
   */
  restoreUnit(node: string, withinMs: number, signal?: AbortSignal): Promise<string | undefined>;
}

/** A single acknowledgment may be the late response to a write from before the fault. */
const recoveryWrites = 10;
/** A service that has lost data may never recover, so a slow recovery is verified at this interval. */
const verifyIntervalMs = 10_000;
/**
 * How long a unit must run after an exit. Many services of a project exit on purpose when they lose a connection, so
 * only the end of its run has the long wait.
 */
const stableMs = { full: 15_000, betweenRounds: 2_000 };

export class ServiceTarget implements Target {
  readonly layout: ServiceLayout;
  readonly clients: readonly RunningWorkload[];
  readonly control: NodeControl;
  readonly bypassDetector: BypassDetector;
  readonly hasNoPrimary: boolean;
  /** Whether the target is checked as an application, as it is with several services or with probes. */
  readonly isProject: boolean;
  /** Whether a request is known to go to its `node`. A project's client may talk only to a gateway. */
  usesNodes: boolean;
  /** Set while each round is verified, however long the history is. */
  verifiesEveryRound = false;
  /** Whether the last two rounds have been verified, so that an anomaly can only come from the last. */
  isAnomalyNew = true;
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
  readonly #watchedNodes: readonly string[];
  /** Set if no request of a project failed before the first fault, so that its errors must also end after each. */
  #needsStreak = false;
  #isRoundOver = true;
  #lastFaults = '';
  #verifiedSize = 0;
  #hasAnomaly = false;

  constructor(
    service: FaultableService,
    workloads: readonly RunningWorkload[],
    options: RecoveryOptions & { readonly hasNoPrimary?: boolean },
  ) {
    this.layout = service.layout;
    this.hasNoPrimary = options.hasNoPrimary ?? false;
    const { isProbed = false } = service.layout;
    this.isProject = isProbed || hasSeveralServices(service.layout);
    this.usesNodes = isProbed || !this.isProject;
    this.#watchedNodes = [
      ...new Set([...service.layout.targets, ...listNodes(service.layout.services)]),
    ];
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
    this.#roles = new ServiceRoles(this.clients, service.layout, this.#signal);
    this.#readiness = new NodeReadiness(this.clients, this.#recoveryMs);
    const { userNodes = service.layout.targets } = service;
    this.bypassDetector = new BypassDetector(service, userNodes, serviceClients);
    this.control = {
      inject: async (spec, injectOptions) => {
        if (this.#isRoundOver) await this.#startRound();
        return this.bypassDetector.inject(spec, injectOptions);
      },
      // Replace the error's code, so that a timeout of Corral's own does not count against the service.
      heal: (faults) =>
        this.bypassDetector.heal(faults).catch((cause: unknown) => {
          throw new ClusterError('E_FAILED', `cannot heal the faults: ${errorMessage(cause)}`, {
            cause,
          });
        }),
      isReplaced: (isolation) => this.#roles.isReplaced(isolation),
      explainFutileWait: (effect, isolation) => this.#roles.explainFutileWait(effect, isolation),
      isUp: async (node, isHealed) =>
        isHealed && (await service.restoreUnit(node, unitCheckMs, this.#signal)) === undefined,
      createCatchUpTest: () => Promise.resolve(this.#createCatchUpTest()),
    };
  }

  /** Learns how the service behaves without faults, and returns the nodes that acknowledge writes. */
  async observeBaseline(): Promise<readonly string[]> {
    const { clientNodes } = this.layout;
    const startedAt = systemClock.now();
    if (this.isProject) await this.#allowLateWrites();
    if (this.#hasAnomaly) return [];
    await this.#readiness.waitForFirstResponses(clientNodes, this.#signal);
    const writers = await this.#roles.observeWriters();
    const { unresponsive } = this.#readiness;
    this.#readiness.needsWrites = writers.length === clientNodes.length;
    this.#needsStreak =
      this.isProject && listSentSince(this.clients, startedAt).every(hasSucceeded);
    this.usesNodes ||= writers.length > 0 && writers.length < clientNodes.length;
    if (unresponsive.length > 0 && this.usesNodes)
      this.notCovered.add(
        `nodes that hang (requests via ${unresponsive.join(' and ')} timed out even before the first fault)`,
      );
    if (
      this.layout.isProbed !== true &&
      this.clients.every((workload) => workload[probe].hasAnomaly === undefined)
    )
      this.notCovered.add(
        'a read after each round (the client does not declare that its read is repeatable)',
      );
    return writers;
  }

  async findPrimaries(replicas: readonly string[]): Promise<readonly string[]> {
    if (replicas.length === 1) return replicas;
    if (this.hasNoPrimary || this.#hasAnomaly) return [];
    return (await this.#roles.findPrimaries()).filter((node) => replicas.includes(node));
  }

  /** Whether an anomaly has been confirmed. */
  get isAnomalous(): boolean {
    return this.#hasAnomaly;
  }

  /** Also resolves if an anomaly is confirmed in the meantime. */
  async waitUntilReady(after: string, isLast = false): Promise<void> {
    this.isRecovered = false;
    this.#isRoundOver = true;
    this.#lastFaults = after;
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, this.#signal]);
    setMaxListeners(0, signal);
    const verifyRepeatedly = async (): Promise<void> => {
      while (!this.#hasAnomaly) {
        await systemClock.sleep(verifyIntervalMs, { signal });
        if (this.#isVerificationDue)
          await this.#verify({ signal, keepsWriting: true }).catch(describeTimeout);
      }
    };
    const waitMs = this.isProject && !isLast ? stableMs.betweenRounds : stableMs.full;
    const recovery = this.#withRecoveryCommand(() => this.#waitForRecovery(waitMs, signal), signal);
    // A missing write proves nothing while a service of a project is still recovering.
    const waits = this.isProject ? [recovery] : [recovery, verifyRepeatedly()];
    await Promise.race(waits).finally(() => ended.abort());
  }

  /** Waits for another recovery if a unit has exited since `since`, because that may have started a crash loop. */
  async confirmRecovery(since: number): Promise<void> {
    const exits = await Promise.all(
      this.#watchedNodes.map((node) => this.#listRequiredExits(node)),
    );
    const from = this.isProject ? Math.min(since, systemClock.now() - stableMs.full) : since;
    if (exits.flat().some(({ at }) => at >= from))
      await this.waitUntilReady(this.#lastFaults, true);
  }

  /** Reads the remaining exits of all services. */
  async updateExits(): Promise<void> {
    await Promise.all(this.#watchedNodes.map((node) => this.exits.update(node)));
  }

  async hasAnomaly(onProgress?: (progress: string) => void): Promise<boolean> {
    if (this.#hasAnomaly) return true;
    if (!this.#isVerificationDue) {
      this.notCovered.add('a read after every round (a long history is read less often)');
      this.isAnomalyNew = false;
      return false;
    }
    this.#verifiedSize = this.#size;
    const onMissing = (count: number): void =>
      onProgress?.(`waiting for ${pluralize(count, 'missing write')}`);
    const verify = async (): Promise<void> => {
      const ended = new AbortController();
      const signal = AbortSignal.any([ended.signal, this.#signal]);
      setMaxListeners(0, signal);
      const verification = this.#verify({ signal, onMissing }).catch((cause: unknown) => {
        const after = this.isProject ? ` after ${this.#lastFaults}` : '';
        const message = `${this.#subject} did not recover${after}: ${describeTimeout(cause)}`;
        throw new ClusterError('E_TIMEOUT', message, { cause });
      });
      const waits = this.isProject ? [verification, this.#watchServices(signal)] : [verification];
      await Promise.race(waits).finally(() => ended.abort());
    };
    await this.#withRecoveryCommand(verify, this.#signal);
    this.isAnomalyNew ||= !this.isAnomalous;
    return this.#hasAnomaly;
  }

  get #subject(): string {
    return this.isProject ? 'the application' : 'the service';
  }

  async #startRound(): Promise<void> {
    this.#isRoundOver = false;
    if (this.isProject) this.bypassDetector.forget((await this.#service.listJobs?.()) ?? []);
  }

  /** Gives each write the recovery time to arrive, and finds a rate at which writes do not pile up. */
  async #allowLateWrites(): Promise<void> {
    for (const workload of this.clients) {
      const { verifier, readSet } = workload[probe];
      if (verifier === undefined) continue;
      verifier.lateWriteMs = this.#recoveryMs;
      if (readSet === undefined) continue;
      // Replace the error's code, because there is no fault yet from which the service could fail to recover.
      this.#hasAnomaly ||= await verifier
        .rampUp({ withinMs: this.#recoveryMs, signal: this.#signal })
        .catch((cause: unknown) => {
          throw new ClusterError('E_FAILED', `cannot start the check: ${describeTimeout(cause)}`, {
            cause,
            remedies: ['increase --request-timeout if a read is slow, or lower --rate'],
          });
        });
    }
  }

  get #size(): number {
    return this.clients.reduce((sum, { history }) => sum + history.operations.length, 0);
  }

  get #isVerificationDue(): boolean {
    return this.verifiesEveryRound || isVerificationDue(this.#size, this.#verifiedSize);
  }

  async #verify(options: Omit<Verification, 'withinMs'>): Promise<void> {
    for (const workload of this.clients) {
      if ((await workload[probe].hasAnomaly?.({ ...options, withinMs: this.#recoveryMs })) === true)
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

  async #waitForRecovery(stableMs: number, outerSignal: AbortSignal): Promise<void> {
    const deadline = systemClock.now() + this.#recoveryMs;
    // A unit that is down for good ends all other waits, because they would only delay the verdict.
    const givenUp = new AbortController();
    const signal = AbortSignal.any([givenUp.signal, outerSignal]);
    const clientsSettled = new AbortController();
    setMaxListeners(0, signal, clientsSettled.signal);
    const clientProblems = this.#waitForClients(signal);
    const settledAt = Promise.allSettled([clientProblems]).then(() => {
      clientsSettled.abort();
      return systemClock.now();
    });
    const downNodes: string[] = [];
    const unitProblems = this.#watchedNodes.map(async (node) => {
      const problem = await watchUnits(node, {
        restore: () => this.#service.restoreUnit(node, this.#recoveryMs, signal),
        listExits: () => this.#listRequiredExits(node),
        recoveryMs: this.#recoveryMs,
        stableMs,
        clientsSettled: clientsSettled.signal,
        signal,
      });
      if (problem !== undefined) downNodes.push(node);
      return problem ?? [];
    });
    const problems = await Promise.all([...unitProblems, clientProblems])
      .catch((error: unknown) => this.#rejectDownService(error))
      .finally(() => givenUp.abort());
    if (problems.flat().length > 0)
      throw new ClusterError(
        'E_TIMEOUT',
        `${this.#subject} did not recover within ${this.#recoveryMs / 1_000} s after ${this.#lastFaults}: ${problems.flat().join('; ')}`,
        { details: downNodes.length === 0 ? {} : { downNodes } },
      );
    this.isRecovered = true;
    this.#service.endRound?.();
    if ((await settledAt) > deadline)
      this.notCovered.add(
        `a recovery within ${this.#recoveryMs / 1_000} s (the clients saw it only later, but too few requests failed to blame the service)`,
      );
    // A replaced primary discards its writes only when it steps down, so a read before that proves little.
    if (!this.isProject || this.#roles.hasPrimary) await this.#roles.findPrimaries(outerSignal);
  }

  /** Rejects when a service is down for good. Its queue may hold the writes that a verification is waiting for. */
  async #watchServices(signal: AbortSignal): Promise<never> {
    for (;;) {
      await systemClock.sleep(unitCheckMs, { signal });
      await Promise.all(
        this.#watchedNodes.map((node) => this.#service.restoreUnit(node, unitCheckMs, signal)),
      ).catch((error: unknown) => this.#rejectDownService(error));
    }
  }

  #rejectDownService(cause: unknown): never {
    if (!(cause instanceof ServiceDownError)) throw cause;
    const message = `${this.#subject} did not recover after ${this.#lastFaults || 'its start'}: ${cause.message}`;
    throw new ClusterError('E_TIMEOUT', message, {
      cause,
      details: { downNodes: [cause.node], isFinal: true },
    });
  }

  async #listRequiredExits(node: string): Promise<readonly UnitExit[]> {
    const optional = this.layout.services.filter(({ mustRun }) => !mustRun);
    const exits = await this.exits.update(node);
    // Many workers exit with 0 after some jobs, so that their restart policy replaces them.
    const isRoutine = ({ status }: UnitExit): boolean =>
      this.isProject && status.endsWith('status=0');
    return exits.filter(
      (exit) => !isRoutine(exit) && !optional.some(({ unit }) => unit === exit.unit),
    );
  }

  async #waitForClients(signal: AbortSignal): Promise<readonly string[]> {
    const [writeProblems, nodeProblems, streakProblem] = await Promise.all([
      Promise.all(
        this.#workloads.map((workload) =>
          waitForWrites(workload, recoveryWrites, this.#recoveryMs, signal).then(
            () => [],
            describeTimeout,
          ),
        ),
      ),
      Promise.all(this.layout.clientNodes.map((node) => this.#waitForNode(node, signal))),
      this.#needsStreak ? waitForStreak(this.clients, this.#recoveryMs, signal) : undefined,
    ]);
    // Only a client that uses its node can keep failing on some nodes, and not on the others.
    const { length: unreadyCount } = nodeProblems.flat();
    this.usesNodes ||= unreadyCount > 0 && unreadyCount < nodeProblems.length;
    const problems = [...writeProblems, ...(this.usesNodes ? nodeProblems : [])].flat();
    return writeProblems.flat().length > 0 ? problems : [...problems, streakProblem ?? []].flat();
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
