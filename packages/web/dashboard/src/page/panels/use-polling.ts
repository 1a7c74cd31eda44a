// A hook that polls an API path while the tab is visible.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { callApi } from '../common/api.js';
import { browserClock } from '../common/clock.js';
import { whileVisible } from '../common/event-stream.js';

const pollIntervalMs = 2_000;

type PollResult<T> = {
  /** The last successful response, or undefined before the first one. */
  readonly value: T | undefined;
  /** The error from the last request, if it failed. */
  readonly error: unknown;
};

export function usePolling<T>(path: string): PollResult<T> {
  const result = useSignal<PollResult<T>>({ value: undefined, error: undefined });
  useEffect(
    () =>
      whileVisible(() => {
        const controller = new AbortController();
        const { signal } = controller;
        let timer: ReturnType<typeof browserClock.setTimer> | undefined;
        const poll = async (): Promise<void> => {
          try {
            const value = await callApi<T>(path, { signal });
            result.value = { value, error: undefined };
          } catch (error) {
            if (signal.aborted) return;
            result.value = { value: result.value.value, error };
          }
          if (!signal.aborted) timer = browserClock.setTimer(pollIntervalMs, () => void poll());
        };
        void poll();
        return () => {
          controller.abort();
          timer?.cancel();
        };
      }),
    [path],
  );
  return result.value;
}
