// Finds out whether a test can do with a server that earlier runs have used.
import type { Subject } from '../plan/subject.js';
import type { TestRun } from '../runs/test-run.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import { nameOf } from './session.js';
import type { Order, Session } from './session.js';

/**
 * For a baseline run that has failed. Gives one that has passed on a new server, where the test has now failed twice on a
 * reused one, and otherwise the failed run: a single failure may be flakiness.
 */
export async function unlessReuseHarms(
  session: Session,
  stage: TestEnvironment,
  subject: Subject,
  failed: TestRun,
  order: Order,
): Promise<TestRun> {
  if (failed.hasReusedServer !== true || subject.plain.failed > 0) return failed;
  const again = failed.isHung ? failed : await session.run(stage, subject, order);
  if (again === undefined) return failed;
  const onNew =
    again.code === 0
      ? undefined
      : await session.run(stage, subject, { ...order, needsNewServer: true });
  if (onNew?.code !== 0) {
    if (again !== failed) subject.addBaseline(failed);
    return again;
  }
  subject.needsNewServer = true;
  subject.forgetBaselines();
  session.wishes.say(
    `${nameOf(subject)} fails on a reused server, so each of its runs starts a new one\n`,
  );
  return onNew;
}
