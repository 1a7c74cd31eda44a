// A hook that polls an API path while the tab is visible.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ask } from '../common/ask.js';
import { pageClock } from '../common/clock.js';
import { whileSeen } from '../common/follow.js';

const everyMs = 2_000;

export type Answer<T> = {
  /** The last successful response, or undefined before the first one. */
  readonly value: T | undefined;
  /** The error from the last request, if it failed. */
  readonly error: unknown;
};

export function useAnswer<T>(path: string): Answer<T> {
  const answer = useSignal<Answer<T>>({ value: undefined, error: undefined });
  useEffect(
    () =>
      whileSeen(() => {
        const gone = new AbortController();
        const { signal } = gone;
        let timer: ReturnType<typeof pageClock.setTimer> | undefined;
        const look = async (): Promise<void> => {
          try {
            const value = await ask<T>(path, { signal });
            answer.value = { value, error: undefined };
          } catch (error) {
            if (signal.aborted) return;
            answer.value = { value: answer.value.value, error };
          }
          if (!signal.aborted) timer = pageClock.setTimer(everyMs, () => void look());
        };
        void look();
        return () => {
          gone.abort();
          timer?.cancel();
        };
      }),
    [path],
  );
  return answer.value;
}
