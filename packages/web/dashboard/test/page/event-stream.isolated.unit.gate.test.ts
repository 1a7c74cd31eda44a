// Tests that the page notices an event stream that neither opens nor fails.
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { browserClock } from '../../src/page/common/clock.js';
import { subscribe } from '../../src/page/common/event-stream.js';

it.each([
  { opens: false, errors: ['E_TIMEOUT'] },
  { opens: true, errors: [] },
])('reports $errors after 10 s (the stream opens: $opens)', async ({ opens, errors }) => {
  class FakeEventSource extends EventTarget {
    onopen: (() => void) | undefined;
    readonly close = (): void => undefined;

    constructor() {
      super();
      if (opens) queueMicrotask(() => this.onopen?.());
    }
  }
  const clock = new ManualClock();
  vi.spyOn(browserClock, 'setTimer').mockImplementation(clock.setTimer.bind(clock));
  vi.stubGlobal('EventSource', FakeEventSource).stubGlobal('document', new EventTarget());
  onTestFinished(() => void vi.unstubAllGlobals().restoreAllMocks());
  const errorIds: string[] = [];

  const unsubscribe = subscribe(() => 'events', {
    onMessage: () => undefined,
    onDisconnect: ({ id }) => errorIds.push(id),
  });
  await clock.advance(10_000);
  unsubscribe();

  expect(errorIds).toEqual(errors);
});
