// Tests of per-package log levels: capnslog's level names, and etcd's warnings for invalid settings.
import { describe, expect, it } from 'vitest';
import { LogLevels, parsePackageLevels } from '../src/log-levels.js';

describe('-log-package-levels', () => {
  it.each([
    ['', {}],
    ['etcdserver=WARNING', { etcdserver: 'warn' }],
    ['etcdserver=W,rafthttp=D,wal=E', { etcdserver: 'warn', rafthttp: 'debug', wal: 'error' }],
    ['*=CRITICAL,discovery=TRACE', { '*': 'error', discovery: 'debug' }],
    [
      'a=0,b=1,c=2,d=3,e=4,f=5',
      { a: 'error', b: 'warn', c: 'info', d: 'info', e: 'debug', f: 'debug' },
    ],
    ['a=INFO,a=DEBUG', { a: 'debug' }],
  ])('parses "%s" as %j', (text, expected) => {
    const { levels, warning } = parsePackageLevels(text);

    expect(Object.fromEntries(levels)).toEqual(expected);
    expect(warning).toBeUndefined();
  });

  it.each([
    ['etcdserver', 'oddly structured `pkg=level` option: etcdserver'],
    ['a=INFO,b', 'oddly structured `pkg=level` option: b'],
    ['a=INFO=b', 'oddly structured `pkg=level` option: a=INFO=b'],
    ['a=INFO,', 'oddly structured `pkg=level` option: '],
    ['a=LOUD', "couldn't parse log level LOUD"],
    ['a=info', "couldn't parse log level info"],
    ['a=', "couldn't parse log level "],
  ])('ignores "%s" with the warning: %s', (text, reason) => {
    expect(parsePackageLevels(text)).toEqual({
      levels: new Map(),
      warning: `couldn't parse log level string: ${reason}, continuing with default levels`,
    });
  });
});

describe('LogLevels', () => {
  it('uses the default level unless a package has its own', () => {
    const levels = new LogLevels(
      'info',
      new Map([
        ['rafthttp', 'debug'],
        ['wal', 'error'],
      ]),
    );

    expect(levels.isEnabled('etcdserver', 'debug')).toBe(false);
    expect(levels.isEnabled('etcdserver', 'info')).toBe(true);
    expect(levels.isEnabled('rafthttp', 'debug')).toBe(true);
    expect(levels.isEnabled('wal', 'warn')).toBe(false);
  });

  it('applies the level of * to all other packages', () => {
    const levels = new LogLevels(
      'info',
      new Map([
        ['*', 'error'],
        ['wal', 'debug'],
      ]),
    );

    expect(levels.isEnabled('etcdmain', 'warn')).toBe(false);
    expect(levels.isEnabled('wal', 'debug')).toBe(true);
  });

  it('uses one level for all packages after setAll()', () => {
    const levels = new LogLevels('info', new Map([['wal', 'error']]));

    levels.setAll('debug');

    expect(levels.isEnabled('wal', 'debug')).toBe(true);
    expect(levels.isEnabled('etcdserver', 'debug')).toBe(true);
  });
});
