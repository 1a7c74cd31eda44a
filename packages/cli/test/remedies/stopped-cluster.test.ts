// The first remedy for a stopped cluster must not need a running one.
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

it.each([
  ['exec n1 -- true', 'corral start a\n'],
  ['shell n1', 'corral start a\n'],
  ['ssh n1', 'corral start a\n'],
  ['wait --timeout 1ms', 'corral start a\n'],
  ['up a --workers 1', 'corral start a && corral node add --role worker -n a\n'],
  ['up a --workers 2', 'corral start a && for i in'],
])('corral %s suggests starting the cluster first', async (line, remedy) => {
  const home = createTempHome(onTestFinished);
  writeStoppedCluster(home, 'a');

  const { stderr } = await runInProcess(line.split(' '), { home });

  expect(stderr).toContain(`fix     ${remedy}`);
});
