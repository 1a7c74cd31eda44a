// A subset of `Clock`, implemented with the browser's timers.
import type { Clock } from '@corral/kit';

export type BrowserClock = Pick<Clock, 'wallTime' | 'setTimer' | 'every'>;

export const browserClock: BrowserClock = {
  wallTime: () => Date.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  every(periodMs, callback) {
    const timer = setInterval(callback, periodMs);
    return { cancel: () => clearInterval(timer) };
  },
};
