import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { listenRetryMs } from '../../../src/nodes/relay/connect-target.js';
import { PortListener } from '../../../src/nodes/relay/port-listener.js';

it('does not undo a newer mode when it retries after running out of descriptors', async () => {
  const clock = new ManualClock();
  const modes: string[] = [];
  const bind = (mode: string) => () =>
    modes.push(mode) === 1
      ? Promise.reject(Object.assign(new Error('too many files'), { code: 'EMFILE' }))
      : Promise.resolve(() => undefined);
  const listener = new PortListener({ open: bind('open'), blackhole: bind('blackhole') }, clock);
  await expect(listener.setMode('open')).rejects.toThrow('too many files');

  await listener.setMode('blackhole');
  await clock.advance(listenRetryMs);

  expect(modes).toEqual(['open', 'blackhole']);
});
