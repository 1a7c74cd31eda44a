import { expect, it } from 'vitest';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { openAccess } from '../../../src/nodes/choose-runtime.js';
import { testPlan } from '../../support/plan.js';
import { captureStdio } from '../../support/stdio.js';
import { createTempDir } from '../../support/temp-dir.js';

it('a container node rejects the `host` option instead of ignoring it', async () => {
  const plan = testPlan({ name: 'a', runtime: 'docker' });
  const state = new ClusterState(createTempDir(), 'a');
  const access = openAccess({ state, plan, node: stoppedStatus(plan).nodes[0]!, environment: {} });
  const error = {
    code: 'E_USAGE',
    message: '--host works only with process nodes, and n1 is a container',
  };

  await expect(access.run(['true'], captureStdio(), { host: true })).rejects.toMatchObject(error);
  await expect(access.shell(captureStdio(), { host: true })).rejects.toMatchObject(error);
});
