// Tests that the rules of `corral try` name the bugs in e2e/corpus/suites, and do not flag correct
// code. Most searches inject only one fault, to save time.
import { describe, it, vi } from 'vitest';
import { isInstalled, python, testTimeoutMs, trySuite } from './try-suite.js';
import type { Search, SearchResult } from './try-suite.js';

vi.setConfig({ testTimeout: testTimeoutMs });

const hasPython = isInstalled(python);
const hasGo = isInstalled('go');

function summarize({ exitCode, findings, toReview }: SearchResult): object {
  return {
    exitCode,
    findings: findings.map(({ evidence }) => evidence),
    toReview: toReview.map(({ evidence }) => evidence),
  };
}

const nothingReported = { exitCode: 0, findings: [], toReview: [] };
const finding = (rule: string): object => ({ exitCode: 9, findings: [rule], toReview: [] });
/** With `--only`, every failed test is a finding. It has this name if no rule has found a bug. */
const failedWithoutBug = finding('test-failed');

type Bug = Search & {
  readonly only: string;
  readonly title: string;
  /** Replaces `only` if the fix changes the request. */
  readonly onlyAfterFix?: string;
  readonly buggy: object;
  readonly fixed: object;
};

const pythonBugs: readonly Bug[] = [
  {
    title: 'a call that fails and keeps its lock',
    suite: 'lock-kept',
    test: 'test_locks.LocksTest.test_acquire',
    only: 'Put info/printer#1=refused',
    buggy: finding('leaked-lock'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a call that fails and keeps renewing the lease of its lock',
    suite: 'session-lock-kept',
    test: 'test_room.RoomTest.test_visit',
    only: 'Put visitor#1=refused',
    buggy: finding('leaked-lock'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a lock whose response is lost, and whose lease is still renewed',
    suite: 'session-lock-kept',
    test: 'test_room.RoomTest.test_visit',
    only: 'Txn: if room/{lease} does not exist: put room/{lease}#1=answer-lost',
    buggy: finding('leaked-lock'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a dead watch that the test does not notice',
    suite: 'dead-watch',
    test: 'test_board.BoardTest.test_stores_job',
    only: 'Watch job: put job#1=watch-ended',
    buggy: { exitCode: 6, findings: [], toReview: ['dead-watch'] },
    fixed: nothingReported,
  },
  {
    title: 'a dead watch that fails the test',
    suite: 'dead-watch',
    test: 'test_board.BoardTest.test_shows_job',
    only: 'Watch job: put job#1=watch-ended',
    buggy: finding('dead-watch'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a service that never registers again',
    suite: 'gives-up',
    test: 'test_registry.RegistryTest.test_stays_registered',
    only: 'LeaseKeepAlive {lease}#1=lease-expired',
    buggy: finding('lost-registration'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a watch that is reopened at the current revision',
    suite: 'missed-events',
    test: 'test_feed.FeedTest.test_receives_news',
    only: 'Watch news: put news#1=watch-ended',
    buggy: finding('missed-events'),
    fixed: nothingReported,
  },
  {
    title: 'a retry that increments a counter twice',
    suite: 'applied-twice',
    test: 'test_visits.VisitsTest.test_counts_visit',
    only: 'Put visits#1=answer-lost',
    buggy: finding('applied-twice'),
    fixed: nothingReported,
  },
  {
    title: 'a write without the lock, followed by a warning about the lease',
    suite: 'warning-hides-harm',
    command: [python, 'check.py'],
    only: 'Put invoice#1=lease-expired',
    onlyAfterFix: 'Txn: if lock/{lease} exists: put invoice#1=lease-expired',
    buggy: finding('lost-lease'),
    fixed: failedWithoutBug,
  },
];

const goBugs: readonly Bug[] = [
  {
    title: 'a failed write that is only logged',
    suite: 'go-logged-error',
    test: 'example.com/notes.TestSave',
    command: ['go', 'test', '.'],
    only: 'Put note#1=refused',
    buggy: finding('swallowed-error'),
    fixed: failedWithoutBug,
  },
  {
    title: 'a watch that ends after a compaction, in a test that waits for one second',
    suite: 'go-dead-watch',
    test: 'example.com/notes.TestFollow',
    command: ['go', 'test', '.'],
    only: 'Watch note: put note#1=watch-compacted',
    buggy: finding('dead-watch'),
    fixed: nothingReported,
  },
];

describe.concurrent.each([
  ['Python', hasPython, pythonBugs],
  ['Go', hasGo, goBugs],
])('`corral try --only` on a %s suite', (_, canRun, bugs) => {
  describe.each(bugs.map((bug) => [bug.title, bug] as const))(
    'with %s',
    (_title, { buggy, fixed, onlyAfterFix, ...search }) => {
      it.runIf(canRun)('names the rule', async ({ expect }) => {
        expect(summarize(await trySuite(search))).toEqual(buggy);
      });

      it.runIf(canRun)('names no rule after the fix', async ({ expect }) => {
        const only = onlyAfterFix ?? search.only;

        expect(summarize(await trySuite({ ...search, only, isFixed: true }))).toEqual(fixed);
      });
    },
  );
});

describe.concurrent('`corral try --only` on a correct library', () => {
  it.runIf(hasPython)('does not blame it for a lock that the test holds', async ({ expect }) => {
    const result = await trySuite({
      suite: 'lock-kept',
      isFixed: true,
      test: 'test_locks.LocksTest.test_write_under_lock',
      only: 'Put pages#1=refused',
    });

    expect(summarize(result)).toEqual(failedWithoutBug);
  });
});

describe.concurrent('`corral try --only` on a correct application', () => {
  it.runIf(hasPython)("does not blame it for a hang of the test's own task", async ({ expect }) => {
    const result = await trySuite({
      suite: 'own-task-dies',
      test: 'test_inbox.InboxTest.test_wait',
      only: 'Put first#1=refused',
      flags: ['--run-timeout', '5s'],
    });

    expect(summarize(result)).toEqual(finding('hung'));
    expect(result.findings[0]?.explanation).toBe(
      'The test hung, waiting for a write that was never made after the injected error. The writer may be test code. Only --only and --strict report this as a finding.',
    );
  });
});

describe.concurrent('a whole search', () => {
  it.runIf(hasGo)('reports no finding for a panic in the test code', async ({ expect }) => {
    const result = await trySuite({ suite: 'go-test-panics', command: ['go', 'test', '.'] });

    expect(summarize(result)).toEqual({ exitCode: 6, findings: [], toReview: ['swallowed-error'] });
  });

  it.runIf(hasPython)('reports a swallowed error once for three tests', async ({ expect }) => {
    const result = await trySuite({ suite: 'swallowed-read' });

    expect(summarize(result)).toEqual(finding('swallowed-error'));
  });

  it.runIf(hasPython)('counts a wrapped error as propagated', async ({ expect }) => {
    const result = await trySuite({
      suite: 'swallowed-read',
      isFixed: true,
      test: 'test_users.UsersTest.test_name',
    });

    expect(summarize(result)).toEqual(nothingReported);
    expect(result.passedUp.map(({ id }) => id)).toContain('Get users/a#1=answer-lost');
  });

  it.runIf(hasPython)("counts etcd's 404 for a lost lease as propagated", async ({ expect }) => {
    const result = await trySuite({ suite: 'lease-404' });

    expect(summarize(result)).toEqual(nothingReported);
    expect(result.passedUp.map(({ id }) => id)).toContain('Put services/mail#1=lease-expired');
  });
});
