// `systemClock` keeps real time in a process whose timers are fake.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';

const resolveUrl = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const load = `const { systemClock, runAfterIo } = await import(${resolveUrl('../../dist/seams/clock.js')});`;
const requireHere = `const require = (await import('node:module')).createRequire(${resolveUrl('.')});`;
/** vitest and jest use sinon's fake timers. */
const fakes = {
  'node:test': `require('node:test').mock.timers.enable();`,
  sinon: `require('@sinonjs/fake-timers').install({ now: 0 });`,
};
const useClock = `
  const [startedAt, events] = [systemClock.now(), []];
  systemClock.setTimer(1, () => events.push('canceled timer')).cancel();
  runAfterIo(() => events.push('canceled immediate')).cancel();
  systemClock.setTimer(3_600_000, () => {}, { background: true });
  systemClock.every(3_600_000, () => {}, { background: true });
  await new Promise((resolve) => runAfterIo(resolve));
  await new Promise((resolve) => {
    const timer = systemClock.every(1, () => events.push('tick') === 2 && resolve(timer.cancel()));
  });
  await systemClock.sleep(20);
  const hasAdvanced = systemClock.now() - startedAt >= 10;
  require('node:fs').writeSync(1, JSON.stringify({ events, hasAdvanced, wallTime: systemClock.wallTime() }));`;

describe.each(Object.entries(fakes))('with the fake timers of %s', (_, install) => {
  const fake = `${install} require('node:module').syncBuiltinESMExports();`;

  it.each([
    ['before', `${fake} ${load}`],
    ['after', `${load} ${fake}`],
  ])('keeps real time if they are installed %s the import', async (__, setUp) => {
    const program = `${requireHere} ${setUp} ${useClock}`;

    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--input-type=module', '-e', program],
      { timeout: 30_000 },
    );

    const { wallTime, ...result } = JSON.parse(stdout) as { readonly wallTime: number };
    expect(result).toEqual({ events: ['tick', 'tick'], hasAdvanced: true });
    expect(Math.abs(wallTime - Date.now())).toBeLessThan(3_600_000);
  });
});
