// Accompanies the rounds of a project: it answers the questions of their plan, and summarizes
// what they have shown about each service.
import type { RoundsRun } from '../engine/runner.js';
import { probe } from '../workload/service-workload.js';
import { listFaultRows } from './fault-effects.js';
import { toUntestedRow } from '../report/fault-table.js';
import type { FaultRow } from '../report/fault-table.js';
import { hasSucceeded, listSentSince } from '../workload/traffic.js';
import type { FaultableService } from './checked-service.js';
import { listUntouchedServices } from './coverage.js';
import type { ProjectObserver } from './fault-plan.js';
import { withoutJobs } from './project.js';
import type { Service } from './project.js';
import { ReadSampler } from './read-sampler.js';
import type { ServiceTarget } from './service-target.js';

export type ProjectSummary = {
  readonly table: readonly FaultRow[];
  /** The services that have completed during the run. */
  readonly jobs: readonly Service[];
  readonly untouched: readonly Service[];
  /** The writes per second to which the clients slowed down, if they had to. */
  readonly reducedRate: number | undefined;
  /** Set if the probes depend on no service but those that they are sent to. */
  readonly isProbeShallow?: boolean;
};

type Baseline = { readonly writers: readonly string[]; readonly primaries: readonly string[] };

/** A write that is unreadable for this long is waiting in a queue. */
const queuedMs = 2_000;

export class ProjectRun implements AsyncDisposable {
  readonly observer: ProjectObserver;
  readonly #service: FaultableService;
  readonly #target: ServiceTarget;
  readonly #sampler: ReadSampler;
  readonly #hasRejectingNodes: boolean;

  constructor(service: FaultableService, target: ServiceTarget, { writers, primaries }: Baseline) {
    const { layout } = target;
    this.#service = service;
    this.#target = target;
    this.#sampler = new ReadSampler(target.clients);
    this.#hasRejectingNodes = writers.length > 0 && writers.length < layout.clientNodes.length;
    target.verifiesEveryRound = true;
    this.observer = {
      primaries,
      hasNoPrimary: target.hasNoPrimary,
      service,
      hasQueuedWrites: (time) => this.#hasQueuedWrites(time),
      onRandomRounds: () => (target.verifiesEveryRound = false),
    };
  }

  /** `endReason` says why a generated schedule had no more rounds. */
  async summarize(run: RoundsRun, endReason = 'not in the schedule'): Promise<ProjectSummary> {
    const { injected, hasAnomaly, runError } = run;
    const { clients, exits } = this.#target;
    const jobNodes = await this.#service.listJobs().catch((): readonly string[] => []);
    // A container that has completed after its faults keeps their rows.
    const hitNodes = injected.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes));
    const layout = withoutJobs(
      this.#target.layout,
      jobNodes.filter((node) => !hitNodes.includes(node)),
    );
    const rows = listFaultRows(run, layout, {
      operations: clients
        .flatMap(({ history }) => history.operations)
        .sort((a, b) => (a.returnedAt ?? 0) - (b.returnedAt ?? 0)),
      samples: this.#sampler.samples,
      exits: exits.all,
      hasRejectingNodes: this.#hasRejectingNodes,
    });
    const untouched = listUntouchedServices(layout, injected);
    const explainUntouched = ({ unit }: Service): string =>
      unit in layout.nodesByUnit ? endReason : 'not among the checked units';
    const throttled = clients.find((workload) => workload[probe].verifier?.isThrottled);
    return {
      table: [
        ...rows,
        ...(!hasAnomaly && runError === undefined && rows.length > 0 ? untouched : []).map(
          (service) => toUntestedRow(service.name, 'any', explainUntouched(service)),
        ),
      ],
      jobs: this.#target.layout.services.filter(({ nodes }) =>
        nodes.every((node) => jobNodes.includes(node)),
      ),
      untouched,
      reducedRate: throttled?.[probe].pace?.rate,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#sampler[Symbol.asyncDispose]();
  }

  /** Without samples of reads, any write that succeeds while a service is paused may be in a queue. */
  #hasQueuedWrites(time: number): boolean {
    const { samples } = this.#sampler;
    const requests = listSentSince(this.#target.clients, time);
    return (
      this.#target.layout.isProbed !== true &&
      requests.every(
        (request) =>
          hasSucceeded(request) && (request.returnedAt ?? Infinity) - request.invokedAt < queuedMs,
      ) &&
      (samples.length === 0 ||
        samples.some(
          ({ invokedAt, returnedAt, currentAsOf = -Infinity }) =>
            invokedAt >= time && returnedAt - currentAsOf >= queuedMs,
        ))
    );
  }
}
