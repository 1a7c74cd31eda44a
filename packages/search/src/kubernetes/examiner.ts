// Whether a fault has harmed an operator. Operators converge, so a failed check is not enough: the test may not have
// waited. Nor is a passed one: the objects may have ended differently.
import { isTestRequest } from '@corral/witness/kubernetes';
import type { Roles } from '@corral/witness/kubernetes';
import type { TestRun } from '../runs/test-run.js';
import type { Assessment, Examiner, Runs } from '../runs/examiner.js';
import { judgeFailed } from './failed-test.js';
import { judgePassed } from './passed-test.js';
import { senderOf } from './sender.js';
import { seenIn } from './timeline.js';

export function examinerFor(roles: Roles): Examiner {
  const known = new WeakMap<TestRun, TestRun>();
  // The first baseline runs were made before anybody knew which client is the test's.
  const withRoles = (run: TestRun): TestRun => {
    const marked = known.get(run) ?? {
      ...run,
      seen: seenIn(run).map((one) =>
        isTestRequest(roles, one) ? { ...one, isSpared: true } : one,
      ),
    };
    known.set(run, marked);
    return marked;
  };
  return { assess: (runs) => assess({ ...runs, baselines: runs.baselines.map(withRoles) }, roles) };
}

function assess(runs: Runs, roles: Roles): Assessment {
  const [first] = runs.faulted;
  const sender = runs.isNamed ? 'application' : senderOf(runs, roles);
  if (sender === 'test') return { sender, shown: first, differences: [] };
  const judged = first.code === 0 ? judgePassed(runs) : judgeFailed(runs);
  if (sender === 'application' || judged.harm === undefined) return { ...judged, sender };
  const said =
    'the test and the operator share one client, so this request may come from the test code';
  const next = judged.next?.isUrgent === true ? judged.next : undefined;
  return { ...judged, sender, harm: { evidence: 'unknown-sender', said }, next };
}
