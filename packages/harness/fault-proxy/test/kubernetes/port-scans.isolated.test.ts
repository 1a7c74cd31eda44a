import { ManualClock } from '@corral/kit/testing';
import { expect, it, vi } from 'vitest';
import { findFixedPorts, findProcessChain } from '../../src/host/processes.js';
import { KubernetesRun } from '../../src/kubernetes/injection/kubernetes-run.js';
import { parseRequest } from '../../src/kubernetes/requests/api-request.js';

vi.mock('../../src/host/processes.js');

it('waits ten times as long as a slow port scan took before the next one', () => {
  const clock = new ManualClock();
  let nowMs = 0;
  vi.spyOn(clock, 'now').mockImplementation(() => nowMs);
  vi.mocked(findProcessChain).mockReturnValue([{ pid: 7, args: ['operator'] }]);
  const scan = vi.mocked(findFixedPorts).mockImplementation(() => {
    nowMs += 300;
    return [];
  });
  const run = new KubernetesRun(clock, { clients: { isNamed: true } });

  const counts = [0, 2999, 1].map((delayMs) => {
    nowMs += delayMs;
    run.interceptRequest({
      apiRequest: parseRequest('GET', '/api/v1/pods')!,
      connection: { url: '', ports: { client: 0, proxy: 0 }, onClientClose: () => undefined },
      token: undefined,
      user: undefined,
      agent: 'go',
      isDirect: false,
      isConditional: false,
      changeObject: () => Promise.resolve(),
    });
    return scan.mock.calls.length;
  });

  expect(counts).toEqual([1, 1, 2]);
});
