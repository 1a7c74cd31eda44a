// Calendar expressions of timers. The expected times come from systemd-analyze(1), version 252.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseCalendar } from '../../src/calendar/calendar.js';
import { nextElapse } from '../../src/calendar/next-elapse.js';

/** Returns the next three matching times in UTC, formatted as "2026-12-20 13:54:10, …". */
function nextThreeTimes(text: string, base: number, zone = 'UTC'): string {
  const calendar = parseCalendar(text)!;
  const times: string[] = [];
  let next = nextElapse(calendar, base, zone);
  while (next !== undefined && times.length < 3) {
    times.push(new Date(next).toISOString().slice(0, 19).replace('T', ' '));
    next = nextElapse(calendar, next, zone);
  }
  return times.join(', ');
}

describe('nextElapse', () => {
  const now = Date.parse('2026-12-20T13:54:10Z');

  it.each([
    ['minutely', '2026-12-20 13:55:00, 2026-12-20 13:56:00, 2026-12-20 13:57:00'],
    ['hourly', '2026-12-20 14:00:00, 2026-12-20 15:00:00, 2026-12-20 16:00:00'],
    ['Daily', '2026-12-21 00:00:00, 2026-12-22 00:00:00, 2026-12-23 00:00:00'],
    ['weekly', '2026-12-21 00:00:00, 2026-12-28 00:00:00, 2027-01-04 00:00:00'],
    ['monthly', '2027-01-01 00:00:00, 2027-02-01 00:00:00, 2027-03-01 00:00:00'],
    ['quarterly', '2027-01-01 00:00:00, 2027-04-01 00:00:00, 2027-07-01 00:00:00'],
    ['semiannually', '2027-01-01 00:00:00, 2027-07-01 00:00:00, 2028-01-01 00:00:00'],
    ['yearly', '2027-01-01 00:00:00, 2028-01-01 00:00:00, 2029-01-01 00:00:00'],
    ['*:0/15', '2026-12-20 14:00:00, 2026-12-20 14:15:00, 2026-12-20 14:30:00'],
    ['Mon..Fri', '2026-12-21 00:00:00, 2026-12-22 00:00:00, 2026-12-23 00:00:00'],
    ['mon-fri,SUNDAY 8..10/2:00', '2026-12-21 08:00:00, 2026-12-21 10:00:00, 2026-12-22 08:00:00'],
    ['Sat 8:00:30', '2026-12-26 08:00:30, 2027-01-02 08:00:30, 2027-01-09 08:00:30'],
    ['12-24', '2026-12-24 00:00:00, 2027-12-24 00:00:00, 2028-12-24 00:00:00'],
    ['27-1-1 6:00', '2027-01-01 06:00:00'],
    ['*-*~1', '2026-12-31 00:00:00, 2027-01-31 00:00:00, 2027-02-28 00:00:00'],
    ['*-02~03', '2027-02-26 00:00:00, 2028-02-27 00:00:00, 2029-02-26 00:00:00'],
    ['Mon *-05~07/1', '2027-05-31 00:00:00, 2028-05-29 00:00:00, 2029-05-28 00:00:00'],
    ['*-*~1..3', '2026-12-29 00:00:00, 2026-12-30 00:00:00, 2026-12-31 00:00:00'],
    ['*-*-31', '2026-12-31 00:00:00, 2027-01-31 00:00:00, 2027-03-31 00:00:00'],
    ['Mon *-12-24', '2029-12-24 00:00:00, 2035-12-24 00:00:00, 2040-12-24 00:00:00'],
    ['*:5..10/2', '2026-12-20 14:05:00, 2026-12-20 14:07:00, 2026-12-20 14:09:00'],
    ['0,12:00:05/20', '2026-12-21 00:00:05, 2026-12-21 00:00:25, 2026-12-21 00:00:45'],
    ['2028-*-1/10 0:0', '2028-01-01 00:00:00, 2028-01-11 00:00:00, 2028-01-21 00:00:00'],
    ['@1800000000', '2027-01-15 08:00:00'],
    ['10:00 Asia/Kolkata', '2026-12-21 04:30:00, 2026-12-22 04:30:00, 2026-12-23 04:30:00'],
    ['26-1-1', ''],
    ['*-2-30', ''],
  ])('computes the next times of %s', (text, times) => {
    expect(nextThreeTimes(text, now)).toBe(times);
  });

  it.each([
    ['2:30', '2026-03-28T12:00Z', '2026-03-30 00:30:00, 2026-03-31 00:30:00, 2026-04-01 00:30:00'],
    [
      '*:0/30',
      '2026-03-29T00:45Z',
      '2026-03-29 01:00:00, 2026-03-29 01:30:00, 2026-03-29 02:00:00',
    ],
    ['2:30', '2026-10-24T12:00Z', '2026-10-25 00:30:00, 2026-10-26 01:30:00, 2026-10-27 01:30:00'],
    [
      '*:0/30',
      '2026-10-25T00:15Z',
      '2026-10-25 00:30:00, 2026-10-25 02:00:00, 2026-10-25 02:30:00',
    ],
    [
      '*:0/30',
      '2026-10-25T01:10Z',
      '2026-10-25 01:30:00, 2026-10-25 02:00:00, 2026-10-25 02:30:00',
    ],
  ])(
    'computes the next times of %s after %s across a clock change in Berlin',
    (text, base, times) => {
      expect(nextThreeTimes(text, Date.parse(base), 'Europe/Berlin')).toBe(times);
      expect(nextThreeTimes(`${text} Europe/Berlin`, Date.parse(base))).toBe(times);
    },
  );

  it('agrees with a minute-by-minute search on random calendar expressions', async () => {
    const range = (to: number) =>
      fc
        .tuple(fc.integer({ min: 0, max: to }), fc.integer({ min: 0, max: to }), fc.integer())
        .map(([a, b, step]) => {
          const [first, last] = [Math.min(a, b), Math.max(a, b)];
          const stepSize = 1 + (Math.abs(step) % 7);
          const values = new Set<number>();
          for (let value = first; value <= last; value += stepSize) values.add(value);
          return { text: `${first}..${last}/${stepSize}`, values };
        });
    const names = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
    const weekdays = fc.subarray([0, 1, 2, 3, 4, 5, 6], { minLength: 1 });
    const time = fc.integer({ min: 0, max: 4_000_000_000 });

    await fc.assert(
      fc.property(weekdays, range(23), range(59), time, (days, hours, minutes, seconds) => {
        const text = `${days.map((day) => names[day]).join(',')} ${hours.text}:${minutes.text}`;
        const matches = (date: Date): boolean =>
          days.includes(date.getUTCDay()) &&
          hours.values.has(date.getUTCHours()) &&
          minutes.values.has(date.getUTCMinutes());
        let expected = (Math.floor(seconds / 60) + 1) * 60_000;
        while (!matches(new Date(expected))) expected += 60_000;

        expect(nextElapse(parseCalendar(text)!, seconds * 1000, 'UTC')).toBe(expected);
      }),
    );
  });
});

it.each([
  '',
  '10',
  'UTC',
  '*',
  ' Mon',
  'Mon,,Tue',
  'Mon, Tue 8:00',
  'Sat..Mon 10:00',
  'Wed..Wat',
  'thurs 1:00',
  'Mon daily',
  '2026-12',
  '2026-12-20T14:00',
  '12/24',
  '*/2-1-1',
  '*-*-*/2',
  '25:00',
  '10:00:60',
  '10..5:00',
  '*:0/0',
  '*:0/100',
  '*:50/15',
  '*,10:00',
  '1.5:00',
  '*-13-1',
  '*-*-32',
  '*-*-0',
  '*-*~29',
  '*-*~1/2',
  '*-*~10..5',
  '1969-1-1',
  '2300-1-1',
  '8:00 Foo/Bar',
  '10:00 +02:00',
  '12:00  UTC',
  '1:2:3:4',
  '@1800000000 8:00',
])('rejects the calendar expression "%s"', (text) => {
  expect(parseCalendar(text)).toBeUndefined();
});
