// Tests the detection of color, Unicode, line redrawing and width.
import { describe, expect, it } from 'vitest';
import { describeTerminal, isCi, toAscii } from '../../src/context/terminal.js';

const screen = { stdoutIsTty: true, stderrIsTty: true, columns: 120 };
const pipe = { stdoutIsTty: false, stderrIsTty: false, columns: undefined };

describe('color', () => {
  it.each([
    [{}, screen, true],
    [{}, pipe, false],
    [{ NO_COLOR: '1' }, screen, false],
    [{ NO_COLOR: '' }, screen, true],
    [{ TERM: 'dumb' }, screen, false],
    [{ CI: 'true' }, screen, false],
    [{ FORCE_COLOR: '1' }, pipe, true],
    [{ FORCE_COLOR: '1', NO_COLOR: '1', CI: '1' }, pipe, true],
    [{ FORCE_COLOR: '0' }, screen, false],
  ])('is detected for the environment %j', (environment, streams, wanted) => {
    const { colour } = describeTerminal(environment, streams);

    expect(colour).toEqual({ stdout: wanted, stderr: wanted });
  });

  it('is decided per stream, so a piped stdout has none', () => {
    const { colour, live } = describeTerminal({}, { ...screen, stdoutIsTty: false });

    expect(colour).toEqual({ stdout: false, stderr: true });
    expect(live).toBe(true);
  });
});

it.each([
  [{ LANG: 'en_US.UTF-8' }, true],
  [{ LC_ALL: 'C', LANG: 'en_US.UTF-8' }, false],
  [{ LC_CTYPE: 'C.utf8', LANG: 'C' }, true],
  [{}, false],
])('detects Unicode support from the locale %j', (environment, wanted) => {
  expect(describeTerminal(environment, screen).unicode).toBe(wanted);
});

it('redraws lines only on an interactive terminal outside CI', () => {
  expect(describeTerminal({}, screen)).toMatchObject({ live: true, screen: true, width: 120 });
  expect(describeTerminal({ CI: '1' }, screen).live).toBe(false);
  expect(describeTerminal({ TERM: 'dumb' }, screen).live).toBe(false);
  expect(describeTerminal({}, pipe)).toMatchObject({ live: false, screen: false, width: 80 });
});

it('does not treat CI=false as CI', () => {
  expect([{ CI: 'false' }, { CI: '' }, {}, { CI: 'true' }].map(isCi)).toEqual([
    false,
    false,
    false,
    true,
  ]);
});

it('replaces each symbol with an ASCII fallback', () => {
  expect(toAscii('✓ a · b → c… ✗')).toBe('ok a - b -> c... x');
});
