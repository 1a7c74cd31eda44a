// The user's service as the target of a schedule.
import { ClusterError, errorMessage, pluralize, systemClock } from '@corral/kit';
import type { Round } from '../engine/schedule.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { NodeControl, Target } from '../engine/target.js';
import { isVerificationDue } from '../engine/verification-budget.js';
import { RecoveryError, isContainerFailure, toLimit } from '../report/facts.js';
import type { Gap, RecoveryFindingKind } from '../report/facts.js';
import { probe } from '../workload/service-workload.js';
import type { Verification } from '../workload/set-verifier.js';
import { Workload } from '../workload/workload.js';
import { BypassDetector } from './bypass-detector.js';
import { isSaturated } from './error-share.js';
import { describeTimeout, waitForRecovery } from './recovery-wait.js';
import type { RecoveryOptions } from './recovery-wait.js';
import { NodeReadiness } from './node-readiness.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import {
  hasSucceeded,
  isAcknowledgedWrite,
  listEndedSince,
  listSentSince,
} from '../workload/traffic.js';
import { openScope } from '../workload/waits.js';
import { ServiceDownError } from './checked-service.js';
import type { FaultableService, UnitExit } from './checked-service.js';
import { describeLastError, waitForNode, waitForStreak, waitForWrites } from './overtime.js';
import { hasOtherServices, isApplication, listNodes } from './project.js';
import type { ServiceLayout } from './project.js';
import { RequestBaseline, describeShare } from './request-baseline.js';
import { ServiceRoles } from './service-roles.js';
import { excuseSlowRequests } from './slow-service.js';
import { UnexpectedExits } from './unexpected-exits.js';
import { unitCheckMs, watchUnits } from './unit-watch.js';

export type TargetOptions = RecoveryOptions & {
  /** Replaces the service's own layout, if the requests go to other nodes. */
  readonly layout?: ServiceLayout;
  /** How long a missing write may take to arrive from a queue. Default: twice the recovery time. */
  readonly lateWriteMs?: number | undefined;
};

/** A single acknowledgment may be the late response to a write from before the fault. */
const recoveryWrites = 10;
/** An application that mostly fails, and has fewer successes in its baseline, could randomly fail the test of recovery. */
const baselineSuccessesMin = 3 * recoveryWrites;
/** Celery looks for the jobs of a crashed worker only every 100 s. */
const lateWriteFactor = 2;
/** A service that has lost data may never recover, so a slow recovery is verified at this interval. */
const verifyIntervalMs = 10_000;
/**
 * How long a unit must run after an exit. Many services exit on purpose when they lose the connection to another, so
 * only the end of such a run has the long wait.
 */
const stableMs = { full: 15_000, betweenRounds: 2_000 };

export class ServiceTarget implements Target {
  readonly layout: ServiceLayout;
  readonly clients: readonly RunningWorkload[];
  readonly control: NodeControl;
  readonly bypassDetector: BypassDetector;
  readonly hasNoPrimary: boolean;
  /** Undefined if the target is known to be one replicated store, which has no queue in front of it. */
  readonly lateWriteMs: number | undefined;
  /** Whether a request is known to go to its `node`. A project's client may talk only to a gateway. */
  usesNodes: boolean;
  /** Set while each round is verified, however long the history is. */
  verifiesEveryRound = false;
  /** Whether the last two rounds have been verified, so that an anomaly can only come from the last. */
  isAnomalyNew = true;
  /** False if the last wait for a recovery did not see it. */
  isRecovered = true;
  /** Whether an anomaly has been confirmed. */
  isAnomalous = false;
  steadySince = 0;
  /** How long the requests took to succeed again after the last healing. */
  lastRecoveryMs = 0;
  readonly exits: UnexpectedExits;
  /** When the recovery command was started, and after which faults. */
  readonly manualRecoveries: { readonly at: number; readonly after: string }[] = [];
  readonly #options: TargetOptions;
  readonly #service: FaultableService;
  readonly #workloads: readonly RunningWorkload[];
  readonly #recoveryMs: number;
  readonly #signal: AbortSignal;
  readonly #roles: ServiceRoles;
  readonly #readiness: NodeReadiness;
  readonly #watchedNodes: readonly string[];
  readonly #baseline: RequestBaseline;
  /** Why the clients could not show each subject. */
  readonly #limits = new Map<string, string>();
  #firstFaultAt = Infinity;
  #hasChangedAddresses = false;
  /** When the last recovery was complete. */
  #readyAt = Infinity;
  #lastFaults = '';
  #verifiedSize = 0;

  constructor(
    service: FaultableService,
    workloads: readonly RunningWorkload[],
    options: TargetOptions & { readonly hasNoPrimary?: boolean },
  ) {
    const { layout = service.layout } = options;
    this.layout = layout;
    this.hasNoPrimary = options.hasNoPrimary ?? false;
    this.usesNodes = layout.isProbed === true || !hasOtherServices(layout);
    this.#watchedNodes = [...new Set([...layout.targets, ...listNodes(layout.services)])];
    this.#workloads = workloads;
    // A workload of etcd must also recover, but its writes say nothing about the service.
    const serviceClients = workloads.filter((workload) => !(workload instanceof Workload));
    this.clients = serviceClients.length > 0 ? serviceClients : workloads;
    this.#service = service;
    this.exits = new UnexpectedExits(service);
    this.#options = options;
    this.#recoveryMs = options.recoveryMs ?? recoveryTimeoutMs;
    const { lateWriteMs = lateWriteFactor * this.#recoveryMs } = options;
    this.lateWriteMs = this.#isReplicatedStore ? undefined : lateWriteMs;
    this.#signal = AbortSignal.any([options.signal ?? []].flat());
    this.#roles = new ServiceRoles(this.clients, layout, this.#signal);
    this.#readiness = new NodeReadiness(this.clients, this.#recoveryMs);
    this.#baseline = new RequestBaseline(this.clients);
    this.bypassDetector = new BypassDetector(service, service.userNodes, serviceClients);
    this.control = {
      inject: (spec, injectOptions) => {
        this.#firstFaultAt = Math.min(this.#firstFaultAt, systemClock.now());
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

  /** What the clients could not show. */
  get gaps(): readonly Gap[] {
    const limits = [...this.#limits].map(([subject, reason]) => toLimit(subject, reason));
    return [...limits, ...this.#baseline.gaps, ...this.exits.gaps];
  }

  /** Learns how the service behaves without faults, and returns the nodes that acknowledge writes. */
  async observeRoles(): Promise<readonly string[]> {
    const { clientNodes } = this.layout;
    await this.#allowLateWrites();
    if (this.isAnomalous) return [];
    await this.#readiness.waitForFirstResponses(clientNodes, this.#signal);
    const writers = await this.#roles.observeWriters();
    const { unresponsive } = this.#readiness;
    this.#readiness.needsWrites = writers.length === clientNodes.length;
    this.usesNodes ||= writers.length > 0 && writers.length < clientNodes.length;
    if (unresponsive.length > 0 && this.usesNodes)
      this.#limits.set(
        'nodes that hang',
        `requests via ${unresponsive.join(' and ')} timed out even before the first fault`,
      );
    if (
      this.layout.isProbed !== true &&
      this.clients.every((workload) => workload[probe].hasAnomaly === undefined)
    )
      this.#limits.set(
        'a read after each round',
        'the client does not declare that its read is repeatable',
      );
    return writers;
  }

  /** Measures the share of failed requests. Rejects with `ClusterError` E_FAILED if hardly any succeed. */
  measureBaseline(): Promise<void> {
    const usesAllNodes =
      this.#readiness.needsWrites ||
      this.clients.every((workload) => workload[probe].nodes === undefined);
    return this.#wait(this.#signal, async (signal) => {
      const outcomes = await this.#baseline.measure(!usesAllNodes, signal);
      const successes = outcomes.filter((hasFailed) => !hasFailed).length;
      // A client's requests may fail by design, for example on the wrong shard.
      const areProbesFailing = this.layout.isProbed === true && isSaturated(outcomes);
      if (areProbesFailing || successes < Math.min(baselineSuccessesMin, outcomes.length / 2))
        throw this.#toError(
          'not-recovered',
          `${describeShare(outcomes)} failed; ${describeLastError(this.clients)}`,
        );
      this.#baseline.startSample();
    });
  }

  async findPrimaries(replicas: readonly string[]): Promise<readonly string[]> {
    if (replicas.length === 1) return replicas;
    if (this.hasNoPrimary || this.isAnomalous) return [];
    return (await this.#roles.findPrimaries()).filter((node) => replicas.includes(node));
  }

  /** Also resolves if an anomaly is confirmed in the meantime. */
  async waitUntilReady(after: string, isLast = false): Promise<void> {
    this.isRecovered = false;
    this.#lastFaults = after;
    using scope = openScope(this.#signal);
    const { signal } = scope;
    const verifyRepeatedly = async (): Promise<void> => {
      while (!this.isAnomalous) {
        await systemClock.sleep(verifyIntervalMs, { signal });
        if (this.#isVerificationDue)
          await this.#verify({ signal, keepsWriting: true }).catch(describeTimeout);
      }
    };
    const waitMs =
      hasOtherServices(this.layout) && !isLast ? stableMs.betweenRounds : stableMs.full;
    const recovery = this.#wait(signal, (inner) => this.#waitForRecovery(waitMs, inner), false);
    // A missing write proves nothing while the service that has it in its queue is still recovering.
    const waits = this.lateWriteMs === undefined ? [recovery, verifyRepeatedly()] : [recovery];
    await Promise.race(waits);
    this.#readyAt = systemClock.now();
  }

  /**
   * Rejects unless the service is still as good as before the first fault. Between rounds, a small sample decides
   * whether to look closer, because the next restart may erase the damage. Omit `next` at the end of the run.
   */
  async confirmRecovery(next?: Round): Promise<void> {
    const changesAddresses = next?.faults.some(({ kind }) => kind === 'ip-change') === true;
    // A stale address is so common that its finding must not hide any other.
    const isThorough = next === undefined || (changesAddresses && !this.#hasChangedAddresses);
    this.#hasChangedAddresses ||= changesAddresses;
    this.bypassDetector.forget(await this.#service.listJobs());
    // A recent exit may have started a crash loop.
    if (isThorough && (await this.#hasRecentExit()))
      await this.waitUntilReady(this.#lastFaults, true);
    if (!this.#hasFaults || this.isAnomalous) return;
    await this.#wait(this.#signal, async (signal) => {
      if (!isThorough && !(await this.#baseline.isSampleSuspicious(signal))) return;
      const errors = await this.#baseline.findLastingErrors(this.#recoveryMs, signal);
      if (errors !== undefined)
        throw this.#toError('lasting-errors', `${errors}; ${describeLastError(this.clients)}`);
    });
    // Requests that hang fill a window too slowly to compare it, so they need the ordinary wait.
    if (this.#baseline.endsInFailure) await this.waitUntilReady(this.#lastFaults);
    await this.#wait(this.#signal, async (signal) => {
      const unhealthy = await this.#service.findUnhealthy(this.#recoveryMs, signal, isThorough);
      if (unhealthy.length > 0) throw this.#toError('unhealthy', unhealthy.join('; '));
    });
  }

  hasExitedSince(time: number): boolean {
    return this.exits.all.some(({ at }) => at >= time);
  }

  /** Reads the remaining exits of all services. */
  async updateExits(): Promise<void> {
    await Promise.all(this.#watchedNodes.map((node) => this.exits.update(node)));
  }

  async hasAnomaly(onProgress?: (progress: string) => void): Promise<boolean> {
    if (this.isAnomalous) return true;
    if (!this.#isVerificationDue) {
      this.#limits.set('a read after every round', 'a long history is read less often');
      this.isAnomalyNew = false;
      return false;
    }
    this.#verifiedSize = this.#size;
    const onMissing = (count: number): void =>
      onProgress?.(`waiting for ${pluralize(count, 'missing write')}`);
    await this.#wait(this.#signal, (signal) =>
      this.#verify({ signal, onMissing }).catch((error: unknown) => {
        throw this.#toError('not-recovered', describeTimeout(error));
      }),
    );
    this.isAnomalyNew ||= !this.isAnomalous;
    return this.isAnomalous;
  }

  /** Whether the project or the client says that all nodes are replicas. Their looks alone must not shorten a wait. */
  get #isReplicatedStore(): boolean {
    const { services, clientNodes } = this.layout;
    const isDeclared =
      this.hasNoPrimary || this.clients.some((workload) => workload[probe].findPrimary);
    // A lone node may hold a queue and its workers.
    const hasReplicas = clientNodes.length > 1 && !hasOtherServices(this.layout);
    return hasReplicas && (isDeclared || services.length === 1);
  }

  /** Before the first fault, the message is only `problem`, because there is nothing to recover from. */
  #toError(
    kind: RecoveryFindingKind,
    problem: string,
    {
      limit = '',
      details = {},
    }: { readonly limit?: string; readonly details?: ClusterError['details'] } = {},
  ): ClusterError {
    const headline = `the ${isApplication(this.layout) ? 'application' : 'service'} did not recover${limit} after ${this.#lastFaults}: `;
    const message = `${this.#hasFaults ? headline : ''}${problem}`;
    const error = new RecoveryError(kind, message, { details });
    if (isContainerFailure(error)) return error;
    const isChanged = this.clients.some((workload) => workload[probe].isResponseChanged?.());
    const requests = listSentSince(this.clients, systemClock.now() - this.#recoveryMs);
    return (
      excuseSlowRequests(message, this.#hasFaults ? requests : []) ??
      (isChanged ? new RecoveryError('changed-response', message) : error)
    );
  }

  async #hasRecentExit(): Promise<boolean> {
    const exits = await Promise.all(
      this.#watchedNodes.map((node) => this.#listRequiredExits(node)),
    );
    const since = Math.min(this.#readyAt, systemClock.now() - stableMs.full);
    return exits.flat().some(({ at }) => at >= since);
  }

  get #hasFaults(): boolean {
    return this.#firstFaultAt < Infinity;
  }

  /** Gives each write time to arrive, and finds a rate at which writes do not pile up. */
  async #allowLateWrites(): Promise<void> {
    for (const workload of this.clients) {
      const { verifier, readSet } = workload[probe];
      if (verifier === undefined || this.lateWriteMs === undefined) continue;
      verifier.lateWriteMs = this.lateWriteMs;
      if (readSet === undefined) continue;
      // Replace the error's code, because there is no fault yet from which the service could fail to recover.
      this.isAnomalous ||= await verifier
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
        this.isAnomalous = true;
    }
  }

  /** Runs `wait` as `waitForRecovery` does. It ends at once if a service is down for good. */
  #wait(
    outerSignal: AbortSignal,
    wait: (signal: AbortSignal) => Promise<void>,
    watchesServices = true,
  ): Promise<void> {
    const attempt = async (): Promise<void> => {
      using scope = openScope(outerSignal);
      const { signal } = scope;
      try {
        await Promise.race([
          wait(signal),
          ...(watchesServices ? [this.#watchServices(signal)] : []),
        ]);
      } catch (error) {
        if (!(error instanceof ServiceDownError)) throw error;
        const details = { downNodes: [error.node], isFinal: true };
        throw this.#toError('container-down', error.message, { details });
      }
    };
    return waitForRecovery(attempt, this.#service, {
      ...this.#options,
      signal: outerSignal,
      hasFaults: this.#hasFaults,
      onCommand: () =>
        this.manualRecoveries.push({ at: systemClock.now(), after: this.#lastFaults }),
    });
  }

  async #waitForRecovery(stableMs: number, signal: AbortSignal): Promise<void> {
    const since = systemClock.now();
    const clientsSettled = new AbortController();
    const clientProblems = this.#waitForClients(signal);
    const settledAt = Promise.allSettled([clientProblems]).then(() => {
      clientsSettled.abort();
      this.#baseline.startSample();
      return systemClock.now();
    });
    const downNodes: string[] = [];
    const restoredAt = new Map<string, number>();
    const unitProblems = this.#watchedNodes.map(async (node) => {
      const problem = await watchUnits(node, {
        restore: () =>
          this.#service
            .restoreUnit(node, this.#recoveryMs, signal)
            .finally(() => restoredAt.getOrInsert(node, systemClock.now())),
        listExits: () => this.#listRequiredExits(node),
        recoveryMs: this.#recoveryMs,
        stableMs,
        clientsSettled: clientsSettled.signal,
        signal,
      });
      if (problem !== undefined) downNodes.push(node);
      return problem ?? [];
    });
    const problems = (await Promise.all([...unitProblems, clientProblems])).flat();
    if (problems.length > 0 && problems.length === downNodes.length)
      await this.#rejectEarlyExits(downNodes, problems);
    const limit = `within ${this.#recoveryMs / 1_000} s`;
    if (problems.length > 0)
      throw this.#toError('not-recovered', problems.join('; '), {
        limit: ` ${limit}`,
        details: downNodes.length === 0 ? {} : { downNodes },
      });
    this.isRecovered = true;
    this.steadySince = listEndedSince(this.clients, since).reduce(
      (max, request) => (hasSucceeded(request) ? max : Math.max(max, request.returnedAt ?? max)),
      this.hasExitedSince(since) ? systemClock.now() : Math.max(...restoredAt.values()),
    );
    this.#service.endRound();
    this.lastRecoveryMs = (await settledAt) - since;
    if (this.lastRecoveryMs > this.#recoveryMs)
      this.#limits.set(
        `a recovery ${limit}`,
        'the clients saw it only later, but too few requests failed to blame the service',
      );
    // A replaced primary discards its writes only when it steps down, so a read before that proves little.
    if (this.#roles.hasPrimary) await this.#roles.findPrimaries(signal);
  }

  /** A crash loop that began before the first fault is not the effect of one. */
  async #rejectEarlyExits(nodes: readonly string[], problems: readonly string[]): Promise<void> {
    const exits = await Promise.all(nodes.map((node) => this.#listRequiredExits(node)));
    if (exits.every(([first]) => first !== undefined && first.at < this.#firstFaultAt))
      throw new ClusterError(
        'E_FAILED',
        `the application exits even without a fault: ${problems.join('; ')}`,
      );
  }

  /** Rejects when a service is down for good. Its queue may hold the writes that a verification is waiting for. */
  async #watchServices(signal: AbortSignal): Promise<never> {
    for (;;) {
      await systemClock.sleep(unitCheckMs, { signal });
      await Promise.all(
        this.#watchedNodes.map((node) => this.#service.restoreUnit(node, unitCheckMs, signal)),
      );
    }
  }

  async #listRequiredExits(node: string): Promise<readonly UnitExit[]> {
    const optional = this.layout.services.filter(({ mustRun }) => !mustRun);
    const exits = await this.exits.update(node);
    // Many workers exit with 0 after some jobs, so that their restart policy replaces them.
    const isRoutine = ({ status }: UnitExit): boolean => status.endsWith('status=0');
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
      this.#baseline.isClean ? waitForStreak(this.clients, this.#recoveryMs, signal) : undefined,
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
        this.#limits.set(
          'a crash at the very moment of catching up',
          "it needs a repeatable read of a node's copy",
        );
        return (await readiness.findProblem(node, since, false, this.#signal)) === undefined;
      }
      const copy = await readiness.readCopy(node, this.#signal);
      return typeof copy === 'object' && copy.includes(lastWrites.get(reader)?.key ?? '');
    };
  }
}
