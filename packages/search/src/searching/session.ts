// What the steps of a search share, and the one way in which they run a test.
import type { RequestFault, KeyVocabulary } from '@corral/witness';
import type { Pause } from '@corral/witness/kubernetes';
import { rankerOf, rankingBy, strictRanker } from '../findings/rank.js';
import type { Ranker } from '../findings/rank.js';
import { Plan } from '../plan/plan.js';
import type { Share } from '../plan/shard.js';
import type { Subject } from '../plan/subject.js';
import type { TestResult } from '../runners/runner.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Deadline } from '../runs/deadline.js';
import type { Outcome } from '../runs/examine.js';
import type { RunResult, TestEnvironment } from '../runs/test-environment.js';
import { Turns } from '../runs/turns.js';
import { assessedOutcome } from './assessed.js';
import type { SearchOptions } from './wishes.js';

export type Order = {
  readonly failure?: RequestFault | undefined;
  /** Default: the test's present one. */
  readonly vocabulary?: KeyVocabulary;
  /** No other run may be under way. */
  readonly isAlone?: boolean;
  readonly pause?: Pause | undefined;
  /** Default: as the test needs it. */
  readonly needsNewServer?: boolean;
  /** Default: by the test's baseline. */
  readonly limitMs?: number;
};

/** A pause may last this much longer than its quiet time. */
const overtimeMs = 6_000;
/** When so many tests have needed a new server, the others get one without being tried on a reused one. */
const newServersLeast = 2;

export class Session {
  readonly wishes: SearchOptions;
  readonly deadline: Deadline;
  readonly plan = new Plan();
  readonly share: Share;
  readonly #turns = new Turns();
  readonly #inCompany = new WeakSet<TestRun>();
  #isSerial = false;

  constructor(wishes: SearchOptions, deadline: Deadline, share: Share) {
    this.wishes = wishes;
    this.deadline = deadline;
    this.share = share;
  }

  /** A test has started a server of its own, or listens at a fixed port, so no runs go side by side any more. */
  get isSerial(): boolean {
    return this.#isSerial;
  }

  /** Undefined when the search is over: a run that was cut says nothing. */
  async run(
    stage: TestEnvironment,
    subject: Subject,
    order: Order = {},
  ): Promise<TestRun | undefined> {
    const work = (): Promise<TestRun | undefined> => this.#runNow(stage, subject, order);
    if (order.isAlone === true || subject.runsAlone || this.#isSerial)
      return this.#turns.alone(work);
    const { result, hadCompany } = await this.#turns.share(work);
    const [port] = result?.fixedPorts ?? [];
    if (result?.hasOwnServer === true || port !== undefined) {
      if (port !== undefined && !this.isSerial) this.#sayWhyOneJob(port);
      this.#isSerial = true;
      if (hadCompany) return this.#turns.alone(work);
    }
    if (result !== undefined && hadCompany) this.#inCompany.add(result);
    return result;
  }

  /**
   * The same, but a run that `isOdd` beside others is repeated alone: it may have met them at a port or in a file. If
   * that helps, the test runs alone from then on.
   */
  async runFairly(
    stage: TestEnvironment,
    subject: Subject,
    order: Order,
    isOdd: (run: TestRun) => boolean,
  ): Promise<TestRun | undefined> {
    const first = await this.run(stage, subject, order);
    if (first === undefined || !isOdd(first) || !this.#inCompany.has(first)) return first;
    const second = await this.run(stage, subject, { ...order, isAlone: true });
    if (second !== undefined && !isOdd(second)) {
      subject.runsAlone = true;
      this.wishes.say(
        `${nameOf(subject)} fails when other tests run in parallel, so it runs serially from now on\n`,
      );
    }
    return second;
  }

  /** Each judged by all baseline runs of its test. */
  outcomes(): readonly Outcome[] {
    return this.plan.subjects.flatMap((subject) => this.outcomesOf(subject));
  }

  outcomesOf(subject: Subject): readonly Outcome[] {
    return subject.trials.map((trial) => ({
      ...assessedOutcome(subject, trial, this.wishes),
      isShared: this.plan.isShared(trial.planned, subject),
    }));
  }

  ranker(outcomes = this.outcomes()): Ranker {
    const { isStrict = false, only, protocol } = this.wishes;
    const usual = isStrict || only.length > 0 ? strictRanker : rankerOf(protocol, outcomes);
    return (one) =>
      one.harm === undefined ? usual(one) : rankingBy(one.harm.evidence, one.harm.said);
  }

  #sayWhyOneJob(port: number): void {
    const { jobs, protocol, say } = this.wishes;
    const advice = protocol.adviceOnPort?.(port);
    if (jobs > 1)
      say(
        `running one job at a time: the tests listen on port ${port}${advice ? `; ${advice}` : ''}\n`,
      );
  }

  async #runNow(
    stage: TestEnvironment,
    subject: Subject,
    order: Order,
  ): Promise<TestRun | undefined> {
    const { deadline } = this;
    const { failure, pause, limitMs = this.wishes.limitMs ?? subject.limitMs } = order;
    const isCommon =
      this.plan.subjects.filter((one) => one.needsNewServer).length >= newServersLeast;
    if (isCommon && subject.baselines.length === 0) subject.needsNewServer = true;
    const vocabulary = order.vocabulary ?? (subject.choice && subject.vocabulary);
    if (deadline.isOver) return undefined;
    const started = subject.test?.start();
    const ran = await stage.run({
      invocation: started?.invocation,
      inspector: started?.inspector,
      failure,
      vocabulary,
      spares: subject.choice?.spares,
      pause,
      needsNewServer: order.needsNewServer ?? subject.needsNewServer,
      limitMs: limitMs + (pause === undefined ? 0 : pause.quietMs + overtimeMs),
      signal: deadline.signal,
    });
    if (deadline.signal.aborted) return undefined;
    if (ran.isToRepeat === true) return this.#runNow(stage, subject, order);
    const read = started?.read({ code: ran.code, lines: getOutputLines(ran) });
    // A runner takes the signal that ends a hung run for a crash.
    const isStopped = ran.isHung && read?.failure?.kind === 'crash';
    const result = isStopped ? { status: read.status } : read;
    return {
      ...ran,
      code: codeOf(ran, result),
      protocol: this.wishes.protocol.name,
      test: subject.test?.id,
      result,
      pause,
      baseline: subject.plain.shown && { ...subject.plain.shown, baseline: undefined },
    };
  }
}

/** Some runners are told to ignore failed tests, and some exit with an error when all tests are skipped. */
function codeOf({ code, isHung }: RunResult, result: TestResult | undefined): number {
  if (result?.status === 'skipped' && !isHung) return 0;
  return code === 0 && result?.status === 'failed' ? 1 : code;
}

export function nameOf({ test }: Subject): string {
  return test?.id ?? 'the command';
}
