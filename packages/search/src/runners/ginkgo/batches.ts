// Divides the specs of a suite into batches, and runs the specs of a batch in one process.
import type { Activity, BatchProcess, Exit, Inspector, Phase, Test } from '../runner.js';
import type { Invocation, RunnerContext, TestBatch, TestResult } from '../runner.js';
import { Coordinator, noMoreGroups } from './coordinator.js';
import type { WorkerListener } from './coordinator.js';
import type { Launcher } from './launcher.js';
import { onlySpec, toPhase } from './phases.js';
import { listTestStacks, toProgress } from './progress.js';
import { ReportRequester } from './report-requester.js';
import type { ProgressReport, SpecReport } from './report.js';
import { toSuiteResult } from './result.js';
import { focusOnNothing, isSpec, toSpec } from './specs.js';
import type { Spec } from './specs.js';

export type BatchOptions = {
  readonly launcher: Launcher;
  /** Returns the flags that make Ginkgo skip all other specs. */
  readonly select: (specs: readonly Spec[]) => readonly string[];
  readonly isInspectable: boolean;
};

type Member = { readonly spec: Spec; readonly group: number };

/** Each spec of a batch adds a flag to the command line, whose length is limited. */
const specsPerBatchMax = 500;

/**
 * Returns the batch of each test that can run in one. `specs` maps test IDs to specs.
 *
 * A worker runs one group at a time, which is a single spec or a whole Ordered container. Only the command line can
 * skip the other specs of a container, so a batch has at most one spec from each container.
 */
export async function createBatches(
  specs: ReadonlyMap<string, Spec>,
  options: BatchOptions,
  context: RunnerContext,
): Promise<ReadonlyMap<string, TestBatch>> {
  const groups = specs.size === 0 ? [] : await listGroups(options.launcher, context);
  const groupsByKey = new Map(groups.flatMap((keys, i) => keys.map((key) => [key, i] as const)));
  const batches: { members: Map<string, Member>; groups: Set<number> }[] = [];
  for (const [id, spec] of specs) {
    const group = groupsByKey.get(spec.key);
    if (group === undefined) continue;
    let batch = batches.find(
      (other) => !other.groups.has(group) && other.groups.size < specsPerBatchMax,
    );
    if (batch === undefined) batches.push((batch = { members: new Map(), groups: new Set() }));
    batch.members.set(id, { spec, group });
    batch.groups.add(group);
  }
  return new Map(
    batches.flatMap(({ members }) => {
      const batch: TestBatch = { start: () => Worker.open(members, options) };
      return [...members.keys()].map((id) => [id, batch] as const);
    }),
  );
}

/**
 * Returns the spec keys of each group, by letting a worker skip one group after another. Ginkgo runs Serial specs
 * without asking the coordinator, so they are in no group.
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
  readonly #members: ReadonlyMap<string, Member>;
  readonly #options: BatchOptions;
  readonly #requester = new ReportRequester();
  readonly #readyListeners: (() => void)[] = [];
  #coordinator: Coordinator | undefined;
  /** Set while the worker waits for its next group. */
  #assignGroup: ((index: number) => void) | undefined;
  #reports: SpecReport[] = [];
  #phase: Phase = 'set-up';
  #isInSuite = false;
  #isFinishing = false;

  private constructor(members: ReadonlyMap<string, Member>, options: BatchOptions) {
    this.#members = members;
    this.#options = options;
  }

  static async open(members: ReadonlyMap<string, Member>, options: BatchOptions): Promise<Worker> {
    const worker = new Worker(members, options);
    worker.#coordinator = await Coordinator.open(worker);
    return worker;
  }

  get invocation(): Invocation {
    const { launcher, select } = this.#options;
    const { flags = [], env } = this.#coordinator?.worker ?? {};
    const specs = [...this.#members.values()].map(({ spec }) => spec);
    return launcher.createInvocation([...select(specs), ...flags], env);
  }

  get inspector(): Inspector | undefined {
    return this.#options.isInspectable ? this : undefined;
  }

  async waitUntilReady(): Promise<void> {
    if (this.#assignGroup !== undefined) return;
    await new Promise<void>((resolve) => this.#readyListeners.push(resolve));
  }

  startTest({ id }: Test): void {
    this.#reports = [];
    this.#phase = 'set-up';
    this.#requester.forgiveMisses();
    this.#assign(this.#members.get(id)?.group ?? noMoreGroups);
  }

  read({ id }: Test, exit: Exit): TestResult {
    const { entry, roots } = this.#options.launcher;
    const specs = [this.#members.get(id) ?? []].flat().map(({ spec }) => spec);
    return toSuiteResult({ SpecReports: this.#reports }, exit, { entry, specs, roots });
  }

  readLog(): string {
    return this.#reports.map((report) => report.CapturedGinkgoWriterOutput ?? '').join('\n');
  }

  finish(): void {
    this.#isFinishing = true;
    // A signal would kill the process once Ginkgo has removed its handler.
    this.detach();
    this.#assign(noMoreGroups);
  }

  close(): void {
    this.#coordinator?.[Symbol.dispose]();
  }

  chooseGroup(): number | Promise<number> {
    if (this.#isFinishing) return noMoreGroups;
    const index = new Promise<number>((resolve) => (this.#assignGroup = resolve));
    for (const listener of this.#readyListeners.splice(0)) listener();
    return index;
  }

  onSuiteStart(): void {
    this.#isInSuite = true;
  }

  onSpecReport(report: SpecReport): void {
    this.#reports.push(report);
  }

  onProgressReport(report: ProgressReport): void {
    const progress = toProgress(report);
    if (progress.nodeType !== undefined) this.#phase = toPhase(progress.nodeType, onlySpec);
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
    // No test code runs between two specs.
    if (this.#assignGroup !== undefined) return Promise.resolve({ phase: this.#phase, stacks: [] });
    return this.#isInSuite ? this.#requester.request() : Promise.resolve(undefined);
  }

  #assign(index: number): void {
    this.#assignGroup?.(index);
    this.#assignGroup = undefined;
  }
}
