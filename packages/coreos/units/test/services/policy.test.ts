import { describe, expect, it } from 'vitest';
import { Unit, parseUnitFile } from '../../src/files/unit-file.js';
import { readService } from '../../src/options/service.js';
import type { Service } from '../../src/options/service.js';
import {
  StartRateLimiter,
  isCleanExit,
  shouldRestart,
  exitToResult,
} from '../../src/services/restart-policy.js';
import { orderUnits } from '../../src/supervisor/ordering.js';

function parseService(text: string): Service {
  const file = `[Service]\nExecStart=/bin/a\n${text}\n`;
  return readService(new Unit('a.service', parseUnitFile(file, '/a.service')));
}

describe('Restart=', () => {
  // The Restart= table of systemd.service(5), where "+" means a restart. The columns are exit 0,
  // exit 3, SIGTERM, SIGKILL and SIGSEGV.
  it.each([
    ['no', '-----'],
    ['always', '+++++'],
    ['on-success', '+-+--'],
    ['on-failure', '-+-++'],
    ['on-abnormal', '---++'],
    ['on-abort', '---++'],
    ['on-watchdog', '-----'],
  ])("matches systemd's restart table for Restart=%s (%s)", (policy, expected) => {
    const config = parseService(`Restart=${policy}`);
    const exits = [
      { code: 0, signal: null },
      { code: 3, signal: null },
      { code: null, signal: 'SIGTERM' },
      { code: null, signal: 'SIGKILL' },
      { code: null, signal: 'SIGSEGV' },
    ] as const;

    const marks = exits.map((exit) =>
      shouldRestart(config, isCleanExit(exit, config) ? 'success' : exitToResult(exit), exit)
        ? '+'
        : '-',
    );

    expect(marks.join('')).toBe(expected);
  });

  it.each([
    ['on-failure', 'RestartPreventExitStatus=3 SIGKILL', 3, null, false],
    ['on-failure', 'RestartPreventExitStatus=9', null, 'SIGKILL', false],
    ['no', 'RestartForceExitStatus=3', 3, null, true],
    ['on-failure', 'SuccessExitStatus=3 SIGUSR1', 3, null, false],
    ['on-failure', 'SuccessExitStatus=3 SIGUSR1', null, 'SIGUSR1', false],
    ['on-success', 'SuccessExitStatus=3', 3, null, true],
  ] as const)(
    'with Restart=%s and %s, after exit code %s and signal %s, mayRestart returns %s',
    (policy, extraOption, code, signal, expected) => {
      const config = parseService(`Restart=${policy}\n${extraOption}`);
      const exit = { code, signal };

      const result = isCleanExit(exit, config) ? 'success' : exitToResult(exit);

      expect(shouldRestart(config, result, exit)).toBe(expected);
    },
  );
});

describe('StartRateLimiter', () => {
  it('allows five starts within a sliding window of ten seconds', () => {
    const limit = new StartRateLimiter();
    const config = parseService('');

    const allowed = [0, 1, 2, 3, 4, 5].map((time) => limit.tryStart(time * 1_000, config));

    expect(allowed).toEqual([true, true, true, true, true, false]);
    expect(limit.tryStart(10_000, config)).toBe(true);
    expect(limit.tryStart(10_001, config)).toBe(false);
  });

  it('is disabled by an interval of 0', () => {
    const limit = new StartRateLimiter();
    const config = parseService('StartLimitInterval=0\nStartLimitBurst=1');

    expect([0, 0, 0].map((time) => limit.tryStart(time, config))).toEqual([true, true, true]);
  });
});

describe('readService', () => {
  it("uses systemd's defaults", () => {
    expect(parseService('')).toMatchObject({
      type: 'simple',
      restart: 'no',
      restartMs: 100,
      timeoutStartMs: 90_000,
      timeoutStopMs: 90_000,
      killMode: 'control-group',
      killSignal: 'SIGTERM',
      sendSigkill: true,
      startLimitBurst: 5,
      startLimitMs: 10_000,
    });
  });

  it.each([
    ['TimeoutStartSec=0', { timeoutStartMs: Infinity }],
    ['TimeoutSec=1min', { timeoutStartMs: 60_000, timeoutStopMs: 60_000 }],
    ['Type=oneshot', { timeoutStartMs: Infinity }],
    [
      '[Unit]\nStartLimitIntervalSec=3\nStartLimitBurst=2',
      { startLimitMs: 3_000, startLimitBurst: 2 },
    ],
    ['KillSignal=INT\nKillMode=mixed', { killSignal: 'SIGINT', killMode: 'mixed' }],
    ['ExitType=main', { type: 'simple' }],
    ['KillSignal=9', { killSignal: 'SIGKILL' }],
    ['UMask=0027\nRemainAfterExit=on', { umask: 0o027, remainAfterExit: true }],
    ['LimitCPU=.5s', { setup: 'prlimit --pid $$ --cpu=1:1' }],
    ['LimitRTTIME=2000', { setup: 'prlimit --pid $$ --rttime=2000:2000' }],
    ['LimitRTTIME=5\u00b5s', { setup: 'prlimit --pid $$ --rttime=5:5' }],
    ['LimitFSIZE=1.5K', { setup: 'prlimit --pid $$ --fsize=1536:1536' }],
    ['LimitFSIZE=10B', { setup: 'prlimit --pid $$ --fsize=10:10' }],
    ['Nice=5\nLimitNOFILE=1\n[X-Fleet]\nGlobal=true\n[Install]\nWantedBy=x', { restart: 'no' }],
  ])('reads %j', (text, expected) => {
    expect(parseService(text)).toMatchObject(expected);
  });

  it.each([
    [
      'RootDirectory=/x',
      'E_UNIT_UNSUPPORTED',
      '/a.service:3: [Service] RootDirectory= is not supported by the embedded supervisor',
    ],
    [
      'ExitType=cgroup',
      'E_UNIT_UNSUPPORTED',
      '/a.service:3: [Service] ExitType= is not supported by the embedded supervisor',
    ],
    [
      'Type=dbus',
      'E_UNIT_UNSUPPORTED',
      '/a.service:3: [Service] Type=dbus is not supported by the embedded supervisor',
    ],
    [
      'ExecStart=/bin/b',
      'E_UNIT_FILE',
      'a.service has several ExecStart= lines, which only Type=oneshot may have',
    ],
    ['ExecStart=', 'E_UNIT_FILE', 'a.service has no ExecStart=: there is nothing to start'],
    [
      'Type=oneshot\nRestart=always',
      'E_UNIT_FILE',
      'a.service: Restart=always is not allowed for Type=oneshot',
    ],
  ])('rejects %j', (text, code, message) => {
    expect(() => parseService(text)).toThrow(expect.objectContaining({ code, message }));
  });

  it.each([
    ['Foo=1', 'Foo= in [Service] is ignored: there is no such option here'],
    ['restart=no', 'restart= in [Service] is ignored: it should be Restart='],
    ['WantedBy=x', 'WantedBy= in [Service] is ignored: it belongs in [Install]'],
    ['PrivateTmp=yes', 'PrivateTmp= in [Service] is ignored: process nodes do not support it'],
    ['Restart=sometimes', /^Restart=sometimes is ignored: expected no, always, on-success/],
    ['RestartSec=soon', 'RestartSec=soon is ignored: expected a time such as 5 or 1min 30s'],
    ['KillSignal=NOPE', 'KillSignal=NOPE is ignored: expected a signal such as SIGTERM'],
    ['KillMode=all', /^KillMode=all is ignored: expected control-group, mixed/],
    ['UMask=9', 'UMask=9 is ignored: expected an octal number such as 0022'],
    ['RemainAfterExit=2', 'RemainAfterExit=2 is ignored: expected yes or no'],
    ['StartLimitBurst=few', 'StartLimitBurst=few is ignored: expected a number'],
    ['Type=easy', /^Type=easy is ignored: expected simple, exec/],
    ['Environment="A=1', /^Environment= is ignored: unbalanced "/],
  ])('ignores %j with a warning, as systemd does', (text, warning) => {
    const ignored: string[] = [];
    const file = parseUnitFile(`[Service]\nExecStart=/bin/a\n${text}\n`, '/a.service');

    const parsed = readService(new Unit('a.service', file), (message) => ignored.push(message));

    expect(parsed).toEqual(parseService(''));
    expect(ignored).toEqual([expect.stringMatching(/^\/a\.service:3: /)]);
    expect(ignored[0]!.slice('/a.service:3: '.length)).toEqual(
      typeof warning === 'string' ? warning : expect.stringMatching(warning),
    );
  });

  it('keeps the earlier value if a later one is invalid', () => {
    expect(parseService('RestartSec=5\nRestartSec=soon').restartMs).toBe(5_000);
  });

  it('accepts a oneshot service with only ExecStop=', () => {
    expect(parseService('Type=oneshot\nExecStart=\nExecStop=/bin/b').execStop).toHaveLength(1);
  });
});

describe('orderUnits', () => {
  const order = (After: string[], Before: string[] = []) => ({ After, Before });

  it('orders units by After= and Before=, and ignores unknown names', () => {
    const { predecessors, dropped } = orderUnits(
      new Map([
        ['a', order(['b', 'nowhere'])],
        ['b', order([])],
        ['c', order([], ['b'])],
      ]),
    );

    expect([...predecessors].map(([name, set]) => [name, [...set]])).toEqual([
      ['a', ['b']],
      ['b', ['c']],
      ['c', []],
    ]);
    expect(dropped).toEqual([]);
  });

  it('drops the edge that closes a cycle', () => {
    const { predecessors, dropped } = orderUnits(
      new Map([
        ['a', order(['b'])],
        ['b', order(['c'])],
        ['c', order(['a', 'c'])],
      ]),
    );

    expect(dropped).toEqual(['c after a']);
    expect([...(predecessors.get('c') ?? [])]).toEqual([]);
  });
});
