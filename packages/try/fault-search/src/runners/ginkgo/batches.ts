// Divides the specs of a Ginkgo suite into batches, and runs the specs of each batch in one process.
import type { Activity, BatchProcess, Exit, Inspector, Phase, Test } from '../runner.js';
import type { Invocation, RunnerContext, TestBatch, TestResult } from '../runner.js';
import { Coordinator, noMoreGroups } from './coordinator.js';
import type { WorkerListener } from './coordinator.js';
import type { Launcher } from './launcher.js';
import { singleSpecPosition, toPhase } from './phases.js';
import { listTestStacks, toProgress } from './progress.js';
import { ReportRequester } from './report-requester.js';
import type { ProgressReport, SpecReport } from './report.js';
import { toSuiteResult } from './result.js';
import { focusOnNothing, isSpec, toSpec } from './specs.js';
import type { Spec } from './specs.js';

type BatchOptions = {
  readonly launcher: Launcher;
  /** Returns the flags that make Ginkgo run only `specs`. */
  readonly select: (specs: readonly Spec[]) => readonly string[];
  readonly isInspectable: boolean;
};

type Member = { readonly id: string; readonly spec: Spec; readonly group: number };

/** The maximum number of specs in a batch. Each spec adds a flag to the command line, whose length is limited. */
const specsPerBatchMax = 500;

/**
 * Assigns the tests to batches, and returns the result by test ID. Tests that cannot run in a batch are left
 * out. `specs` maps test IDs to specs.
 *
 * A Ginkgo worker process runs one group at a time, which is a single spec or a whole Ordered container. Once
 * the process has started, it cannot skip a spec within a container, so those specs form a sequence (see
 * `Test.sequence`).
 */
export async function createBatches(
  specs: ReadonlyMap<string, Spec>,
  options: BatchOptions,
  context: RunnerContext,
): Promise<ReadonlyMap<string, Pick<Test, 'batch' | 'sequence'>>> {
  const groups = specs.size === 0 ? [] : await listGroups(options.launcher, context);
  const groupsByKey = new Map(groups.flatMap((keys, i) => keys.map((key) => [key, i] as const)));
  const unassignedMembers = [...specs].flatMap(([id, spec]) => {
    const group = groupsByKey.get(spec.key);
    return group === undefined ? [] : [{ id, spec, group }];
  });
  const fields = new Map<string, Pick<Test, 'batch' | 'sequence'>>();
  while (unassignedMembers.length > 0) {
    const members = unassignedMembers.splice(0, specsPerBatchMax);
    const batch: TestBatch = {
      start(tests) {
        const ids = new Set(tests.map(({ id }) => id));
        return Worker.open(
          members.filter(({ id }) => ids.has(id)),
          options,
        );
      },
    };
    const sequences = groups.map((keys) => (keys.length > 1 ? Symbol('Ordered') : undefined));
    for (const { id, group } of members) fields.set(id, { batch, sequence: sequences[group] });
  }
  return fields;
}

/**
 * Returns the keys of the specs in each of Ginkgo's groups. To find them, it starts a worker that skips all
 * specs, assigns it one group after another, and collects its reports. Serial specs are in no group, because
 * Ginkgo runs them without asking the coordinator.
 */
async function listGroups(launcher: Launcher, context: RunnerContext): Promise<string[][]> {
  const groups: string[][] = [];
  using coordinator = await Coordinator.open({
    chooseGroup: () => groups.push([]) - 1,
    onSpecReport(report) {
      if (isSpec(report)) groups.at(-1)?.push(toSpec(report).key);
    },
  });
  const { flags, env } = coordinator.worker;
  await context.exec(launcher.createInvocation([focusOnNothing, ...flags], env));
  return groups.slice(0, -1);
}

class Worker implements BatchProcess, WorkerListener, Inspector {
  readonly #members: readonly Member[];
  readonly #options: BatchOptions;
  readonly #requester = new ReportRequester();
  readonly #readyListeners: (() => void)[] = [];
  #coordinator: Coordinator | undefined;
  /**
   * Lets the worker process continue with the given group. It is only set while the process waits for its next
   * spec. If the process is in the middle of a group, the argument is ignored.
   */
  #resume: ((group: number) => void) | undefined;
  #current: Member | undefined;
  #reports: SpecReport[] = [];
  #phase: Phase = 'set-up';
  #isInSuite = false;
  #isFinishing = false;

  private constructor(members: readonly Member[], options: BatchOptions) {
    this.#members = members;
    this.#options = options;
  }

  static async open(members: readonly Member[], options: BatchOptions): Promise<Worker> {
    const worker = new Worker(members, options);
    worker.#coordinator = await Coordinator.open(worker);
    return worker;
  }

  get invocation(): Invocation {
    const { launcher, select } = this.#options;
    const { flags = [], env } = this.#coordinator?.worker ?? {};
    const specs = this.#members.map(({ spec }) => spec);
    return launcher.createInvocation([...select(specs), ...flags], env);
  }

  get inspector(): Inspector | undefined {
    return this.#options.isInspectable ? this : undefined;
  }

  async waitUntilReady(): Promise<void> {
    if (this.#resume !== undefined) return;
    await new Promise<void>((resolve) => this.#readyListeners.push(resolve));
  }

  startTest({ id }: Test): void {
    this.#reports = [];
    this.#phase = 'set-up';
    this.#requester.resetTimeoutCount();
    this.#current = this.#members.find((member) => member.id === id);
    this.#assign(this.#current?.group ?? noMoreGroups);
  }

  read({ id }: Test, exit: Exit): TestResult {
    const { entry, roots } = this.#options.launcher;
    const specs = this.#members.filter((member) => member.id === id).map(({ spec }) => spec);
    return toSuiteResult({ SpecReports: this.#reports }, exit, { entry, specs, roots });
  }

  readLog(): string {
    return this.#reports.map((report) => report.CapturedGinkgoWriterOutput ?? '').join('\n');
  }

  finish(): void {
    this.#isFinishing = true;
    // Stop requesting progress reports. Once Ginkgo has removed its signal handler, SIGUSR1 would kill the
    // process.
    this.detach();
    if (this.#hasNextInGroup()) this.#coordinator?.abort();
    this.#assign(noMoreGroups);
  }

  close(): void {
    this.#coordinator?.[Symbol.dispose]();
  }

  chooseGroup(): Promise<number> {
    return this.#waitForTest();
  }

  onSuiteStart(): void {
    this.#isInSuite = true;
  }

  async onSpecReport(report: SpecReport): Promise<void> {
    this.#reports.push(report);
    // Within a group, Ginkgo starts the next spec without asking the coordinator. To make it wait, delay the
    // response to this report.
    const isCurrent = isSpec(report) && toSpec(report).key === this.#current?.spec.key;
    if (isCurrent && this.#hasNextInGroup()) await this.#waitForTest();
  }

  onProgressReport(report: ProgressReport): void {
    const progress = toProgress(report);
    if (progress.nodeType !== undefined)
      this.#phase = toPhase(progress.nodeType, singleSpecPosition);
    this.#requester.respond({ phase: this.#phase, stacks: listTestStacks(progress) });
  }

  attach(pid: number): void {
    this.#requester.attach(pid);
  }

  detach(): void {
    this.#requester.detach();
  }

  keeps(): boolean {
    return true;
  }

  look(): Promise<Activity | undefined> {
    // Return no stacks while the process waits for its next spec, because no test code is running then.
    if (this.#resume !== undefined) return Promise.resolve({ phase: this.#phase, stacks: [] });
    return this.#isInSuite ? this.#requester.request() : Promise.resolve(undefined);
  }

  #hasNextInGroup(): boolean {
    const current = this.#current;
    return current !== this.#members.findLast(({ group }) => group === current?.group);
  }

  async #waitForTest(): Promise<number> {
    if (this.#isFinishing) return noMoreGroups;
    const group = new Promise<number>((resolve) => (this.#resume = resolve));
    for (const listener of this.#readyListeners.splice(0)) listener();
    return group;
  }

  #assign(group: number): void {
    this.#resume?.(group);
    this.#resume = undefined;
  }
}
