// Takes the steps of a search on its stages. More than one is used only after the tests have passed side by side.
import { errorMessage, systemClock } from '@corral/kit';
import { assertionOf } from '../findings/assertion.js';
import type { Subject } from '../plan/subject.js';
import type { FirstContact } from '../runs/first-contact.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import { mortalIn, takeBaselines } from './baselines.js';
import { lineOfBaseline, lineOfTrial } from './progress.js';
import { nameOf } from './session.js';
import type { Session } from './session.js';
import { nextStep } from './steps.js';
import type { Step } from './steps.js';
import { confirmTrial, setAsideIfFlaky, tryFault } from './trials.js';

export class Jobs {
  /** Each ended the search on one stage. */
  readonly problems: Error[] = [];
  readonly #session: Session;
  readonly #first: FirstContact;
  /** The tests whose baseline runs have ended. */
  readonly #known = new Set<Subject>();
  readonly #busy = new Map<Step, Promise<unknown>>();
  readonly #said = new Set<string>();
  #stages: TestEnvironment[];
  #isWidened = false;
  #hasNamedVictims = false;
  #provingMs = 0;

  constructor(session: Session, first: FirstContact) {
    this.#session = session;
    this.#first = first;
    this.#stages = [first];
  }

  get count(): number {
    return this.#stages.length;
  }

  isKnown(subject: Subject): boolean {
    return this.#known.has(subject);
  }

  /** Until nothing is left, or the search is over. Throws what goes wrong before the first fault. */
  async work(): Promise<void> {
    const { deadline } = this.#session;
    let idle = [...this.#stages];
    while (!deadline.isOver) {
      if (this.#busy.size === 0 && this.#shouldWiden()) idle = await this.#widen();
      const [stage] = idle;
      const step = stage && nextStep(this.#session, (one) => this.#isFree(one), this.#provingMs);
      if (stage !== undefined && step !== undefined) {
        idle.shift();
        const done = this.#take(step, stage).then((isSound) => {
          this.#busy.delete(step);
          if (isSound) idle.push(stage);
        });
        this.#busy.set(step, done);
      } else if (this.#busy.size > 0) await Promise.race(this.#busy.values());
      else break;
    }
    await Promise.all(this.#busy.values());
  }

  /** Jobs may try faults of one test side by side, once no run can rename them any more. */
  #isFree(subject: Subject): boolean {
    const steps = [...this.#busy.keys()].filter((step) => step.subject === subject);
    const isSettled = subject.hasSettledNames && !subject.runsAlone;
    return steps.length === 0 || (isSettled && steps.every(({ kind }) => kind === 'fault'));
  }

  /** False if the stage has broken down. */
  async #take(step: Step, stage: TestEnvironment): Promise<boolean> {
    const session = this.#session;
    const { subject } = step;
    const { say } = session.wishes;
    try {
      if (step.kind === 'baseline') {
        if (await takeBaselines(session, stage, subject)) this.#noteBaseline(subject);
      } else if (step.kind === 'fault') {
        const trial = await session.plan.during(step, () => tryFault(session, stage, step));
        if (trial !== undefined) say(lineOfTrial(session, subject, trial));
        else if (subject.aside !== undefined) say(lineOfBaseline(session, subject));
      } else {
        const begun = systemClock.now();
        await confirmTrial(session, stage, subject, step.trial);
        this.#provingMs += systemClock.now() - begun;
        if (!session.deadline.isOver) say(lineOfTrial(session, subject, step.trial));
        if (setAsideIfFlaky(session, subject)) say(lineOfBaseline(session, subject));
      }
      return true;
    } catch (error) {
      if (session.deadline.isOver) return true;
      if (step.kind === 'baseline' && !this.#hasTrials) throw error;
      this.problems.push(error as Error);
      this.#stages = this.#stages.filter((one) => one !== stage);
      say(`  ! ${nameOf(subject)}: ${errorMessage(error)}\n`);
      return false;
    }
  }

  get #hasTrials(): boolean {
    return this.#session.plan.subjects.some(({ trials }) => trials.length > 0);
  }

  #noteBaseline(subject: Subject): void {
    const { wishes, plan } = this.#session;
    const { say, kill } = wishes;
    if (!plan.subjects.includes(subject)) return;
    this.#known.add(subject);
    for (const line of subject.choice?.said ?? []) {
      if (!this.#said.has(line)) say(`${line}\n`);
      this.#said.add(line);
    }
    const isKillable = subject.requests.some((one) => one.isKillable && one.sort === 'write');
    const isOnly = plan.subjects.length === 1 && subject.requests.length > 0;
    if (kill !== undefined && !this.#hasNamedVictims && (isKillable || isOnly)) {
      this.#hasNamedVictims = true;
      say(`processes that may be killed: ${mortalIn(subject.requests, kill).join(', ')}\n`);
    }
    say(lineOfBaseline(this.#session, subject));
  }

  /** The first fault does not wait for more clusters. */
  #shouldWiden(): boolean {
    const { wishes, plan } = this.#session;
    if (this.#isWidened || wishes.jobs === 1 || this.#session.isSerial) return false;
    const hasWork = plan.waiting.length + plan.left().length > 1;
    return this.count === 1 && this.#hasTrials && hasWork && this.#first.allowsMoreStages();
  }

  /** Runs one test on all stages at once, where it meets itself at any fixed port or file. Gives the stages to use. */
  async #widen(): Promise<TestEnvironment[]> {
    this.#isWidened = true;
    const session = this.#session;
    const { jobs, open, say } = session.wishes;
    const { plan, deadline } = session;
    const subject = plan.subjects.find(({ trials }) => trials.length > 0) as Subject;
    const stages = [...this.#stages];
    try {
      const wanted = Math.min(jobs, plan.left().length + plan.waiting.length * jobs);
      while (stages.length < wanted && !deadline.isOver) stages.push(await open());
      const runs = await settled(stages.map((stage) => session.run(stage, subject)));
      if (deadline.isOver) return [];
      const odd = runs.find((run) => run?.code !== 0 || run.seen.length === 0);
      if (odd === undefined) this.#stages = stages;
      else if (odd.code === 0)
        say(`running one job at a time: only one of the clusters received requests\n`);
      else {
        const why = assertionOf(odd).message.map((line) => `    ${line}\n`);
        say(
          `running one job at a time: ${nameOf(subject)} fails when it runs in parallel with itself\n${why.join('')}`,
        );
      }
      if (odd === undefined) say(`running ${stages.length} jobs in parallel\n`);
    } catch (error) {
      if (!deadline.isOver) say(`running one job at a time: ${errorMessage(error)}\n`);
    }
    return [...this.#stages];
  }
}

/** Rejects only when all have ended, so that no run is left under way. */
async function settled<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
