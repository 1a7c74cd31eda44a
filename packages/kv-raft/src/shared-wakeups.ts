// Lets a member's periodic timers share the wakeups of its Raft tick. In an idle member, waking the
// process costs more than the work that such a timer does.
import type { Clock, Timer } from '@corral/kit';

type PeriodicTimer = { readonly periodMs: number; readonly callback: () => void; dueAtMs: number };

/**
 * Returns a clock whose periodic timers fire at the tick that is nearest to their due time, so their
 * average rate is unchanged. Timers with a period below `tickMs` keep their own wakeups. The shared timer
 * keeps the process alive, even if only background timers use it.
 */
export function shareWakeups(clock: Clock, tickMs: number): Clock {
  const timers = new Set<PeriodicTimer>();
  const toleranceMs = tickMs / 2;
  let ticker: Timer | undefined;
  const onTick = (): void => {
    const now = clock.now();
    for (const timer of timers) {
      if (timer.periodMs > tickMs && now < timer.dueAtMs - toleranceMs) continue;
      // After a stall, skip the periods that were missed, as `setInterval` does.
      timer.dueAtMs = Math.max(timer.dueAtMs, now - toleranceMs) + timer.periodMs;
      timer.callback();
    }
  };
  return {
    now: clock.now.bind(clock),
    wallTime: clock.wallTime.bind(clock),
    setTimer: clock.setTimer.bind(clock),
    sleep: clock.sleep.bind(clock),
    every(periodMs, callback, options) {
      if (periodMs < tickMs) return clock.every(periodMs, callback, options);
      const timer = { periodMs, callback, dueAtMs: clock.now() + periodMs };
      timers.add(timer);
      ticker ??= clock.every(tickMs, onTick);
      return {
        cancel() {
          timers.delete(timer);
          if (timers.size > 0) return;
          ticker?.cancel();
          ticker = undefined;
        },
      };
    },
  };
}
