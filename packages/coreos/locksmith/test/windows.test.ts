// Tests reboot windows in a time zone with daylight saving time: Berlin, which changes on 29 March
// and 25 October 2026.
import { ManualClock } from '@corral/kit/testing';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { currentOrNextPeriod, parseWindow } from '../src/index.js';

beforeEach(() => {
  vi.stubEnv('TZ', 'Europe/Berlin');
});

/** Formats the start and end of the window that is current or next at `now`. `now` and the result are in UTC. */
function formatPeriod(now: string, start: string, length: string): string {
  const window = parseWindow(start, length);
  if (window === undefined) throw new Error('no window');
  const clock = new ManualClock({ wallTime: Date.parse(`${now}:00Z`) });
  const { begin: periodStart, end } = currentOrNextPeriod(window, clock);
  return [periodStart, end].map((time) => new Date(time).toISOString().slice(0, 16)).join(' ');
}

describe('currentOrNextPeriod', () => {
  // All dates are in January 2026. The 7th is a Wednesday.
  it.each([
    ['returns a window later today', '07T10:00', '14:00', '1h', '07T13:00 07T14:00'],
    ['returns the open window', '07T13:30', '14:00', '1h', '07T13:00 07T14:00'],
    ['includes the end of a window', '07T14:00', '14:00', '1h', '07T13:00 07T14:00'],
    [
      'returns tomorrow’s window once today’s has closed',
      '07T14:01',
      '14:00',
      '1h',
      '08T13:00 08T14:00',
    ],
    ['returns a window that spans midnight', '07T01:00', '23:00', '4h', '06T22:00 07T02:00'],
    ['supports a window of zero length', '07T13:01', '14:00', '0', '08T13:00 08T13:00'],
    ['returns a weekly window later this week', '07T10:00', 'Thu 23:00', '2h', '08T22:00 09T00:00'],
    [
      'returns next week’s window once this week’s has closed',
      '07T10:00',
      'tue 23:00',
      '2h',
      '13T22:00 14T00:00',
    ],
    [
      'returns a window that has been open for days',
      '07T10:00',
      'THU 12:00',
      '160h',
      '01T11:00 08T03:00',
    ],
  ])('%s', (_scenario, now, start, length, period) => {
    const actual = formatPeriod(`2026-01-${now}`, start, length);

    expect(actual.replaceAll('2026-01-', '')).toBe(period);
  });

  it.each([
    ['uses local time in summer', '2026-07-01T00:00', '14:00', '2026-07-01T12:00'],
    [
      'keeps the local time when daylight saving time starts',
      '2026-03-28T14:30',
      '14:00',
      '2026-03-29T12:00',
    ],
    [
      'keeps the local time when daylight saving time ends',
      '2026-10-24T13:30',
      '14:00',
      '2026-10-25T13:00',
    ],
    ['moves a skipped start time later', '2026-03-28T12:00', '02:30', '2026-03-29T01:30'],
    [
      'uses the first occurrence of a repeated start time',
      '2026-10-24T12:00',
      '02:30',
      '2026-10-25T00:30',
    ],
  ])('%s', (_scenario, now, start, expectedStart) => {
    expect(formatPeriod(now, start, '1h')).toBe(
      `${expectedStart} ${new Date(Date.parse(`${expectedStart}:00Z`) + 3_600_000).toISOString().slice(0, 16)}`,
    );
  });
});

it('returns no window if start and length are both empty', () => {
  expect(parseWindow('', '')).toBeUndefined();
});

const bothRequiredMessage =
  'Either both or neither $REBOOT_WINDOW_START and $REBOOT_WINDOW_LENGTH must be set';

it.each([
  ['14:00', '', bothRequiredMessage],
  ['', '1h', bothRequiredMessage],
  ['Foo 14:00', '1h', 'unable to parse start: invalid day of week "Foo"'],
  ['Thu', '1h', 'unable to parse start: invalid time of day "Thu": write it as 14:00'],
  [
    '24:00',
    '1h',
    'unable to parse start: invalid time of day "24:00": hour must be >= 0 and <= 23',
  ],
  [
    '14:60',
    '1h',
    'unable to parse start: invalid time of day "14:60": minute must be >= 0 and <= 59',
  ],
  ['Thu 14:00 UTC', '1h', 'unable to parse start: wrong number of fields'],
  [' ', '1h', 'unable to parse start: wrong number of fields'],
  ['14:00', '1d', 'unable to parse duration: invalid duration "1d"'],
  ['14:00', '-1h', 'duration cannot be negative'],
  ['14:00', '24h', 'duration cannot exceed period'],
  ['Thu 14:00', '168h', 'duration cannot exceed period'],
])('rejects start %j with length %j (E_REBOOT_WINDOW)', (start, length, reason) => {
  const message =
    reason === bothRequiredMessage ? bothRequiredMessage : `Error parsing reboot window: ${reason}`;

  expect(() => parseWindow(start, length)).toThrow(
    expect.objectContaining({ code: 'E_REBOOT_WINDOW', message }),
  );
});
