// Runs the whole search of `corral try` on examples/jobs, before and after its fix.
import { describe, expect, it } from 'vitest';
import { createHome, tryJobsExample } from '../../support/installed-commands.js';

describe.concurrent('`corral try`', () => {
  it('finds that the example service drops a job when a response is lost', async ({
    onTestFinished,
  }) => {
    const { code, stdout, stderr } = await tryJobsExample(createHome(onTestFinished), false);

    expect(code, stderr).toBe(9);
    const { findings } = JSON.parse(stdout) as { readonly findings: readonly { id: string }[] };
    expect(findings.map(({ id }) => id)).toEqual([
      'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost',
    ]);
  });

  it('reports no findings once the example service is fixed', async ({ onTestFinished }) => {
    const { code, stdout, stderr } = await tryJobsExample(createHome(onTestFinished), true);

    expect(code, stderr).toBe(0);
    const { survived } = JSON.parse(stdout) as { readonly survived: readonly unknown[] };
    expect(survived.length).toBeGreaterThan(5);
  });
});
