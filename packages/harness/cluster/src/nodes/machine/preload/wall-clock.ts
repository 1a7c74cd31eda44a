// Shifts the wall clock that JavaScript code sees. Timers and the monotonic clock are not affected.
import { performance } from 'node:perf_hooks';

export function shiftWallClock(getOffsetMs: () => number): void {
  const RealDate = Date;
  const realNow = RealDate.now.bind(RealDate);
  const now = (): number => realNow() + Math.round(getOffsetMs());
  RealDate.now = now;
  globalThis.Date = new Proxy(RealDate, {
    apply: () => new RealDate(now()).toString(),
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget) as object,
  });
  RealDate.prototype.constructor = Date;
  const { timeOrigin } = performance;
  Object.defineProperty(performance, 'timeOrigin', {
    configurable: true,
    get: () => timeOrigin + getOffsetMs(),
  });
}
