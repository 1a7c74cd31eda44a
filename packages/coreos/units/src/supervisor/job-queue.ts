// The queue of all pending start jobs. A job starts once every job that is ordered before it has
// finished. (systemd.unit(5), Before= and After=; systemctl(1), list-jobs)
import type { JobResult } from '../manager/unit-manager.js';
import { orderUnits } from './ordering.js';
import type { OrderingOptions } from './ordering.js';

export type JobRequest = {
  readonly name: string;
  readonly order: OrderingOptions;
  readonly run: (isCanceled: () => boolean) => Promise<JobResult>;
};

export class Job {
  readonly name: string;
  /** Resolves when the job has finished. Rejects only if `run` does. */
  readonly finished: Promise<JobResult>;
  order: OrderingOptions;
  hasStarted = false;
  /** Undefined until the job has finished. */
  result: JobResult | undefined;
  readonly #run: JobRequest['run'];
  #isCanceled = false;
  readonly #resolve: (result: JobResult | Promise<JobResult>) => void;

  constructor({ name, order, run }: JobRequest) {
    this.name = name;
    this.order = order;
    this.#run = run;
    let resolveFinished: (result: JobResult | Promise<JobResult>) => void = () => undefined;
    this.finished = new Promise<JobResult>((resolve) => {
      resolveFinished = resolve;
    });
    this.#resolve = resolveFinished;
  }

  start(): void {
    this.hasStarted = true;
    this.#resolve(
      this.#run(() => this.#isCanceled).then((result) => {
        this.result = result;
        return result;
      }),
    );
  }

  /** Cancels the job. If it is already running, this only sets the flag that `run` polls. */
  cancel(): void {
    this.#isCanceled = true;
    if (this.hasStarted) return;
    this.result = 'canceled';
    this.#resolve('canceled');
  }
}

export class JobQueue {
  readonly #jobs = new Map<string, Job>();
  readonly #onCycle: (dropped: string) => void;

  /** `onCycle` receives each "a after b" edge that is dropped because it would close a cycle. */
  constructor(onCycle: (dropped: string) => void) {
    this.#onCycle = onCycle;
  }

  /**
   * Queues all requests before starting any job. If a unit already has a job, that job is reused
   * with the new request's ordering.
   */
  add(requests: readonly JobRequest[]): ReadonlyMap<string, Job> {
    const jobs = new Map<string, Job>();
    for (const request of requests) {
      const job = this.#jobs.get(request.name) ?? new Job(request);
      job.order = request.order;
      this.#jobs.set(job.name, job);
      jobs.set(job.name, job);
    }
    for (const dropped of this.#ordering().dropped) this.#onCycle(dropped);
    this.#advance();
    return jobs;
  }

  has(name: string): boolean {
    return this.#jobs.has(name);
  }

  /** Maps each job that has not started to the jobs that it waits for. */
  waiting(): ReadonlyMap<string, readonly string[]> {
    const { predecessors } = this.#ordering();
    const waiting = [...this.#jobs.values()].filter((job) => !job.hasStarted);
    return new Map(waiting.map(({ name }) => [name, [...(predecessors.get(name) ?? [])]]));
  }

  /** Cancels the unit's job, and unblocks the jobs that wait for it. */
  cancel(name: string): void {
    const job = this.#jobs.get(name);
    if (job === undefined) return;
    this.#jobs.delete(name);
    job.cancel();
    this.#advance();
  }

  cancelAll(): void {
    const jobs = [...this.#jobs.values()];
    this.#jobs.clear();
    for (const job of jobs) job.cancel();
  }

  #advance(): void {
    for (const [name, blockers] of this.waiting()) {
      const job = this.#jobs.get(name);
      if (job === undefined || job.hasStarted || blockers.length > 0) continue;
      job.start();
      const remove = (): void => {
        if (this.#jobs.get(name) !== job) return;
        this.#jobs.delete(name);
        this.#advance();
      };
      void job.finished.then(remove, remove);
    }
  }

  /** Computes which jobs wait for which. Jobs that are already running wait for nothing. */
  #ordering(): ReturnType<typeof orderUnits> {
    const hasStarted = (name: string): boolean => this.#jobs.get(name)?.hasStarted === true;
    const orders = [...this.#jobs.values()].map(({ name, order }): [string, OrderingOptions] => [
      name,
      {
        After: hasStarted(name) ? [] : order.After,
        Before: order.Before.filter((other) => !hasStarted(other)),
      },
    ]);
    return orderUnits(new Map(orders));
  }
}
