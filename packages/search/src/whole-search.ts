// A search from the list of its tests to its findings.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import type { Findings } from './findings/findings.js';
import { shareOf } from './plan/shard.js';
import { Subject } from './plan/subject.js';
import { asideWords } from './report/coverage.js';
import { getOutputLines } from './runs/test-run.js';
import { Deadline } from './runs/deadline.js';
import { FirstContact, silenceMs } from './runs/first-contact.js';
import { mortalIn } from './searching/baselines.js';
import { Jobs } from './searching/jobs.js';
import { listTests } from './searching/listing.js';
import { resultsOf } from './searching/results.js';
import { nameOf, Session } from './searching/session.js';
import type { SearchOptions } from './searching/wishes.js';

export type { SearchOptions };

const outputMax = 20;

/** Runs each test without a fault, and then with each that is worth it. Throws ClusterError where no test can get one. */
export async function runSearch(wishes: SearchOptions): Promise<Findings> {
  const deadline = new Deadline(wishes.timeMs, wishes.signal);
  const scratch = mkdtempSync(join(tmpdir(), 'corral-try-'));
  try {
    return await searchUntil(deadline, wishes, scratch);
  } finally {
    deadline.close();
    rmSync(scratch, { recursive: true, force: true });
  }
}

async function searchUntil(
  deadline: Deadline,
  wishes: SearchOptions,
  scratch: string,
): Promise<Findings> {
  const { protocol, say } = wishes;
  const stage = await wishes.open();
  const contact = new FirstContact(stage, {
    protocol,
    say,
    silenceMs: wishes.silenceMs ?? protocol.silenceMs ?? silenceMs,
  });
  let { runner, tests } = await listTests(wishes, { stage, contact, deadline, scratch });
  for (;;) {
    const session = new Session(wishes, deadline, shareOf(tests, wishes.shard));
    const { plan } = session;
    plan.add(session.share.tests.map((test) => new Subject(test, protocol)));
    const jobs = new Jobs(session, contact);
    await jobs.work();
    if (!needsWholeCommand(session)) {
      checkSomethingWasPossible(session, contact);
      return resultsOf(session, jobs, runner);
    }
    say(
      'no test that sends requests passes in isolation, so each run executes the whole command\n',
    );
    [runner, tests] = [undefined, [undefined]];
  }
}

/** The tests may depend on each other, or on something that their adapter leaves out. */
function needsWholeCommand({ plan, wishes, deadline }: Session): boolean {
  // The whole command would only hide that a test is flaky or retried.
  const isLost = ({ test, aside, requests }: Subject): boolean =>
    test !== undefined &&
    (aside === undefined
      ? requests.length === 0
      : ['fails-alone', 'not-run', 'skipped'].includes(aside.reason));
  const isFree = wishes.suite?.test === undefined && wishes.suite?.runner === undefined;
  const isSplit = (wishes.shard?.count ?? 1) > 1;
  return isFree && !isSplit && !deadline.isOver && plan.subjects.every(isLost);
}

/** Throws ClusterError for a search that had nothing to try, however much time it had. */
function checkSomethingWasPossible(
  { plan, wishes, deadline }: Session,
  contact: FirstContact,
): void {
  const { protocol, kill, signal } = wishes;
  const { subjects } = plan;
  const runs = subjects.flatMap(({ baselines }) => baselines);
  if (signal.aborted) return;
  if (!contact.isMade && protocol.unreachable !== undefined) {
    if (runs.length === 0 && !contact.hasAdvised) {
      contact.advise();
      return;
    }
    const failed = runs.findLast(({ code }) => code !== 0);
    const how = failed
      ? 'failed'
      : runs.length === 0
        ? 'did not finish'
        : `passed or were skipped${deadline.isOver ? ' until time ran out' : ''}`;
    const check = failed
      ? '. If the cause in the output below is not the connection, fix that first'
      : '';
    throw contact.unreached(
      `, and the tests ${how}${check}`,
      failed && getOutputLines(failed).slice(-outputMax),
    );
  }
  const requests = subjects.flatMap((one) => one.requests);
  const hasVictim = requests.some(
    ({ isKillable, sort }) => isKillable === true && sort === 'write',
  );
  if (deadline.isOver && kill !== undefined && !hasVictim) {
    wishes.say(
      `--kill ${kill}: no matching process sent a write before the search stopped, so none was killed\n`,
    );
  }
  if (deadline.isOver) return;
  if (kill !== undefined && requests.length > 0) mortalIn(requests, kill);
  if (
    subjects.some(
      ({ trials, ofTest, planned }) => trials.length + ofTest.length + planned.length > 0,
    )
  )
    return;
  const unfit = subjects.find(({ aside }) => aside !== undefined);
  if (unfit !== undefined && subjects.every(({ aside }) => aside !== undefined)) {
    throw unfitError(unfit, wishes);
  }
  if (unfit === undefined && wishes.shard === undefined) throw protocol.unasked(runs);
}

function unfitError(subject: Subject, { protocol: { run } }: SearchOptions): ClusterError {
  const { reason, shown } = subject.aside as NonNullable<Subject['aside']>;
  const { tries, failed } = subject.plain;
  const name = nameOf(subject);
  if (reason === 'flaky') {
    const message = `${name} failed ${failed} of ${tries} runs without a fault, and it has no concurrent writes that Corral could reorder`;
    return new ClusterError('E_FAILED', message, {
      remedies: [`make it pass without faults first: ${run} --repeat 20 -- COMMAND`],
    });
  }
  const often = tries === 2 ? 'twice' : `${tries} times`;
  const what =
    reason === 'fails-alone'
      ? `exited with ${shown.code} without a fault, ${often} in a row`
      : asideWords[reason];
  const lines = getOutputLines(shown).slice(-outputMax);
  return new ClusterError(
    'E_FAILED',
    `${name} ${what}:\n${lines.map((line) => `  ${line}`).join('\n')}`,
    {
      remedies: [`make it pass without faults first: ${run} -- COMMAND`],
    },
  );
}
