// Tests that a boot timeout is reported together with its cause.
import { describe, expect, it } from 'vitest';
import { explainTimeout } from '../../../src/model/status/boot-errors.js';
import { ClusterError } from '../../../src/model/errors.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

const plan = testPlan({ central: 2 });
const timeoutError = new ClusterError('E_TIMEOUT', 'a leader: not within 120000 ms');

describe('explaining a boot timeout', () => {
  it('names the node whose store is not ready', async () => {
    const [n1, n2] = plan.nodes.map((node) => new MemoryNode(node));
    await n1!.start();

    const error = await explainTimeout(timeoutError, [n1!, n2!]);

    expect(error).toMatchObject({
      code: 'E_TIMEOUT',
      message: 'a leader: not within 120000 ms; the store on n2 is not ready (inactive)',
      details: { node: 'n2' },
    });
  });

  it('says that all stores are running if none of them caused the timeout', async () => {
    const nodes = plan.nodes.map((node) => new MemoryNode(node));
    for (const node of nodes) await node.start();

    const error = await explainTimeout(timeoutError, nodes);

    expect(error).toMatchObject({
      message: `${timeoutError.message}; all stores are running and responding`,
      details: { node: 'n1', log: [] },
    });
  });

  it('returns other errors unchanged', async () => {
    const otherError = new ClusterError('E_FAILED', 'no');

    expect(await explainTimeout(otherError, [])).toBe(otherError);
  });
});
