import { describe, expect, it } from 'vitest';
import { describeTerminal, isCi, toAscii } from '../../src/context/terminal.js';

const tty = { stdoutIsTty: true, stderrIsTty: true, columns: 120 };
const pipe = { stdoutIsTty: false, stderrIsTty: false, columns: undefined };

describe('color support', () => {
  it.each([
    [{}, tty, true],
    [{}, pipe, false],
    [{ NO_COLOR: '1' }, tty, false],
    [{ NO_COLOR: '' }, tty, true],
    [{ TERM: 'dumb' }, tty, false],
    [{ CI: 'true' }, tty, false],
    [{ FORCE_COLOR: '1' }, pipe, true],
    [{ FORCE_COLOR: '1', NO_COLOR: '1', CI: '1' }, pipe, true],
    [{ FORCE_COLOR: '0' }, tty, false],
  ])('is detected for the environment %j', (environment, streams, expected) => {
    const { colour: color } = describeTerminal(environment, streams);

    expect(color).toEqual({ stdout: expected, stderr: expected });
  });

  it('is decided per stream, so a piped stdout gets no color while stderr does', () => {
    const { colour: color, live } = describeTerminal({}, { ...tty, stdoutIsTty: false });

    expect(color).toEqual({ stdout: false, stderr: true });
    expect(live).toBe(true);
  });
});

it.each([
  [{ LANG: 'en_US.UTF-8' }, true],
  [{ LC_ALL: 'C', LANG: 'en_US.UTF-8' }, false],
  [{ LC_CTYPE: 'C.utf8', LANG: 'C' }, true],
  [{}, false],
])('detects Unicode support from the locale %j', (environment, expected) => {
  expect(describeTerminal(environment, tty).unicode).toBe(expected);
});

it('redraws lines only on an interactive terminal outside CI', () => {
  expect(describeTerminal({}, tty)).toMatchObject({ live: true, screen: true, width: 120 });
  expect(describeTerminal({ CI: '1' }, tty).live).toBe(false);
  expect(describeTerminal({ TERM: 'dumb' }, tty).live).toBe(false);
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
